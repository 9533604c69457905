#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include <etcdpp/base/clock.h>

#include "trend.h"

namespace etcdpp::server {

/// Predicts when the database will reach its quota. `etcdppctl status` and the alert both rely on this decision.
///
/// Steady growth is extrapolated for at most 60 times as long as it was observed, and for at most a day. If the store
/// gets compacted, growth over fewer than four compaction cycles may be history that is about to be removed. That
/// counts only if it reaches the quota before a compaction can be expected.
///
/// It is pure: the caller passes the time. Threads: one owner.
class QuotaForecast {
 public:
  struct Warning {
    double full_in_seconds = 0;  ///< At least 1.
    double bytes_per_second = 0;
  };

  /// A quota of 0 means no limit. `retention` is how long automatic compaction keeps the history, or 0 if it is off.
  QuotaForecast(std::uint64_t quota_bytes, base::Duration retention);

  /// Call this about once a second while the store changes. `bytes` is what counts against the quota.
  void add(base::Instant now, std::uint64_t bytes, std::int64_t compact_revision);
  std::optional<Warning> warning(base::Instant now) const;

 private:
  /// The time over which the size repeats itself under a constant load. It is 0 if nothing compacts the store.
  base::Duration cycle() const;
  /// How far the growth that was seen in a window may be extrapolated.
  base::Duration horizon(base::Instant now, base::Duration window) const;

  const std::uint64_t quota_bytes_;
  const base::Duration retention_;
  Trend size_;
  std::optional<std::int64_t> compact_revision_;  // empty before the first sample
  base::Instant last_compaction_{};               // or the time of the first sample
  std::deque<base::Duration> intervals_;          // before each of the last few compactions
};

}  // namespace etcdpp::server
