#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include <etcdpp/base/guarded.h>

#include "basics/token_bucket.h"

namespace etcdpp::net {

/// Decides which failed handshakes get a line in the log. Each cause has its own limit, so that a flood of one does not
/// hide the others: five lines at once, and then one in ten seconds. All causes together get 100 lines at once, and
/// then two per second.
///
/// Threads: any.
class FailureLog {
 public:
  /// The result is empty if the line is to be dropped. Otherwise it is the number of lines dropped since the last one.
  std::optional<std::uint64_t> admit(const std::string& cause, base::Instant now) {
    const std::lock_guard lock(mutex_);
    if (causes_.size() >= kMaxCauses && !causes_.contains(cause)) causes_.clear();
    TokenBucket& own = causes_.try_emplace(cause, 5 * kSecondsPerLine, 1).first->second;
    if (own.take(now, kSecondsPerLine) && all_.take(now)) return std::exchange(dropped_, 0);
    ++dropped_;
    return std::nullopt;
  }

 private:
  static constexpr std::size_t kMaxCauses = 256;
  static constexpr std::uint32_t kSecondsPerLine = 10;

  std::mutex mutex_;
  std::map<std::string, TokenBucket> causes_ ETCDPP_GUARDED_BY(mutex_);
  TokenBucket all_ ETCDPP_GUARDED_BY(mutex_){100, 2};
  std::uint64_t dropped_ ETCDPP_GUARDED_BY(mutex_) = 0;
};

}  // namespace etcdpp::net
