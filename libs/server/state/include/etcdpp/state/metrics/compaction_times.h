#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::server {

/// Remembers when the running compactions were applied. Threads: scheduled() in the apply loop, finished() in the
/// commit loop. Limit: the number of jobs of the store.
class CompactionTimes {
 public:
  void scheduled(std::int64_t revision, base::Instant now) {
    std::lock_guard lock(mutex_);
    open_.emplace_back(revision, now);
  }
  /// The time since the compaction to `revision` was applied. For one that was resumed, it is the time since then. It is
  /// empty if scheduled() was not called for it.
  std::optional<base::Duration> finished(std::int64_t revision, base::Instant now) {
    std::lock_guard lock(mutex_);
    std::optional<base::Duration> took;
    for (; !open_.empty() && open_.front().first <= revision; open_.pop_front()) took = now - open_.front().second;
    return took;
  }

 private:
  std::mutex mutex_;
  std::deque<std::pair<std::int64_t, base::Instant>> open_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
