#include <etcdpp/state/metrics/promotions.h>

namespace etcdpp::server {

void PromotionCounts::count(const base::Result<>& outcome) {
  if (outcome) return successes_.add();
  const std::lock_guard lock(mutex_);
  ++failures_[outcome.error().code];
}

void PromotionCounts::collect(Families& families) const {
  families.counter("etcd_server_learner_promote_successes", "Learners that this leader has promoted.", static_cast<double>(successes_.value()));
  const std::lock_guard lock(mutex_);
  for (const auto& [reason, count] : failures_)
    families.counter("etcd_server_learner_promote_failures", "Promotions that failed at this leader.", static_cast<double>(count), {{"Reason", reason.message()}});
}

}  // namespace etcdpp::server
