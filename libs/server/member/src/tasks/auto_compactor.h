#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// Decides when to compact the history automatically, and up to which revision. It implements etcd's two modes
/// (--auto-compaction-mode, --auto-compaction-retention).
///
/// In mode periodic, the retention is a time R. The revision is recorded at intervals of a tenth of min(R, 1h), and the
/// records of the last R are kept. The first compaction happens after R, and later ones at intervals of min(R, 1h). It
/// always goes to the oldest record, unless that was the last one to be compacted. After a failure, it is tried again
/// at the next interval. In mode revision, the retention is a number N. Every five minutes, the history is compacted to
/// the current revision − N.
///
/// A member that is not the leader continues to record revisions, but compacts nothing. So a new leader already has the
/// records.
///
/// Pure: the time and the revision are arguments. The owner calls step() at each tick, proposes the compaction that it
/// returns, and reports the result with finished(). Until then, nothing else happens. Threads: one.
class AutoCompactor {
 public:
  enum class Mode { kPeriodic, kRevision };

  /// `retention` is R, or N as a number of nanoseconds. It must be above zero.
  AutoCompactor(Mode mode, base::Duration retention, base::Instant now, std::int64_t revision, base::Logger& logger);

  /// Returns the revision to compact to, if it is time for that.
  std::optional<std::int64_t> step(base::Instant now, std::int64_t revision, bool leads);
  /// Reports that the compaction from step() has ended. If somebody else has already done it, this counts as success.
  void finished(base::Instant now, std::int64_t revision, const base::Result<>& outcome);

 private:
  std::optional<std::int64_t> due(base::Instant now, std::int64_t revision) const;
  void note(std::int64_t revision);

  const Mode mode_;
  const base::Duration retention_;
  base::Logger& logger_;
  const base::Duration interval_;        // between two records
  const base::Duration compact_interval_;  // between two compactions, after the first one
  const std::size_t kept_notes_;

  base::Instant wake_;
  std::deque<std::int64_t> notes_;
  bool first_ = true;
  base::Instant last_success_;
  std::int64_t last_revision_ = 0;
  std::optional<std::int64_t> running_;
  base::Instant started_;
};

}  // namespace etcdpp::server
