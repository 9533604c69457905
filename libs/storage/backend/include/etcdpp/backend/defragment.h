#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

/// The result of a defragmentation. Sizes are those of Sizes::allocated: the pages that are in use or free for reuse.
struct Defragmented {
  std::uint64_t generation = 0;  ///< The database that is in use from now on.
  std::uint64_t rows = 0;        ///< The number of rows in all buckets.
  std::uint64_t allocated_before = 0;
  std::uint64_t allocated_after = 0;
  base::Duration duration{};  ///< The time from the first step until the new database was in use.
};

/// How far a defragmentation is.
struct DefragmentProgress {
  std::uint64_t copied_bytes = 0;  ///< The sum of key + value + 16 over the rows in the new file.
  std::uint64_t total_bytes = 0;   ///< The same over all rows (Sizes::live).
};

/// The pace of a defragmentation. The log has priority on the disk, so a defragmentation pauses after each slice that
/// it has copied and synced.
struct CopyPace {
  std::size_t slice_bytes = 1u << 20;
  base::Duration pause = std::chrono::microseconds(100);
  /// Returns whether the fdatasyncs of the log have become slower. The commit loop calls it after each slice. If it
  /// returns true, the pause grows with the time that the slice took to write, up to `longest_pause`.
  std::function<bool()> log_is_slow;
  base::Duration longest_pause = std::chrono::milliseconds(50);
};

/// Called once, in the thread of the commit loop: either when the new database is durable and in use, or with the
/// reason why the old one stays (kCancelled, kNoSpace, kCorrupt, or an error of the system). In that case the copy is
/// deleted, and nothing else has changed.
using DefragmentDone = std::function<void(base::Result<Defragmented>)>;

}  // namespace etcdpp::backend
