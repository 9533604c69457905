#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <system_error>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>
#include <etcdpp/metrics/counter.h>
#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

/// Counts the promotions of learners that this member has decided as the leader, and the failed ones by their reason.
///
/// Threads: any. Limit: a reason is an error code, so there are only a few.
class PromotionCounts {
 public:
  void count(const base::Result<>& outcome);
  void collect(Families& families) const;

 private:
  Counter successes_;
  mutable std::mutex mutex_;
  std::map<std::error_code, std::uint64_t> failures_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
