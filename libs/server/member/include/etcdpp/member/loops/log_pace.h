#pragma once

#include <algorithm>

#include <etcdpp/base/clock.h>

namespace etcdpp::server {

/// Tells a long read of the database when it disturbs the log, which is on the same disk in most cases. Each such read has
/// one, and pauses while the log is slow.
///
/// Threads: one owner.
class LogPace {
 public:
  /// Takes Storage::present_sync(). The log counts as slow when its syncs take more than twice as long as the quickest ones
  /// during this read.
  bool is_slow(base::Duration present_sync) {
    if (present_sync == base::Duration{}) return false;
    quickest_ = std::min(quickest_, present_sync);
    return present_sync > 2 * quickest_;
  }

 private:
  base::Duration quickest_ = base::Duration::max();
};

}  // namespace etcdpp::server
