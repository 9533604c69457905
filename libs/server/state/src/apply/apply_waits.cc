#include <etcdpp/state/apply/apply_waits.h>

#include <utility>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

void ApplyWaits::add(std::uint64_t applied, std::uint64_t index, base::Instant deadline, Then then) {
  if (index <= applied) return then({});
  by_index_.emplace(index, Wait{deadline, std::move(then)});
}

void ApplyWaits::notice_applied(std::uint64_t applied) {
  while (!by_index_.empty() && by_index_.begin()->first <= applied) {
    const auto reached = by_index_.extract(by_index_.begin());
    reached.mapped().then({});
  }
}

void ApplyWaits::end_late(base::Instant now) {
  for (auto it = by_index_.begin(); it != by_index_.end();) {
    if (it->second.deadline > now) {
      ++it;
      continue;
    }
    auto then = std::move(it->second.then);
    it = by_index_.erase(it);
    then(base::Error(Errc::kTimeoutWaitingForApply));
  }
}

}  // namespace etcdpp::server
