#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/archive.h>
#include <etcdpp/wal/segment_stream.h>

namespace etcdpp::archive {

/// A moment (the index and revision that a member had applied at some time) with its raft term, or 0 if unknown.
struct Applied : wal::Moment {
  std::uint64_t term = 0;
  /// The same time on the monotonic clock, so that setting the system clock cannot hide a backlog.
  base::Instant recorded_at{};
};

/// Reads the committed entries from the WAL of a running member.
///
/// A WAL also contains uncommitted entries, which a later leader may overwrite. An applied entry is committed, and by
/// raft's Log Matching Property so are its predecessors. So find() locates an applied entry and records the terms of
/// its predecessors, and read() then delivers only the entries with those terms.
///
/// Threads: one. Memory: the largest entry. Errors: those of wal::SegmentReader.
class LogTail {
 public:
  /// Reading starts at the index `after` + 1.
  LogTail(base::Env& env, std::string directory, std::uint64_t after)
      : env_(&env), directory_(std::move(directory)), after_(after) {}
  std::uint64_t after() const { return after_; }

  /// A range of consecutive committed entries. It is empty if `after` equals `last.index`.
  struct Entries {
    /// The index before the range. It exceeds LogTail::after() if entries were purged or replaced by a raft snapshot.
    std::uint64_t after = 0;
    Applied last{};
    /// The id of the request in the last entry, or 0.
    std::uint64_t request = 0;
    std::uint64_t bytes = 0;
    /// Maps the first index of each term to that term.
    std::map<std::uint64_t, std::uint64_t> terms{};

    /// Returns 0 for an index before the range.
    std::uint64_t term_of(std::uint64_t index) const;
  };
  /// Finds the next range. `ends` lists applied entries above after(), in ascending order. The range ends at the first
  /// of them that gives it `enough_bytes`, or else at the last one that the WAL reaches without a gap.
  base::Result<Entries> find(std::span<const Applied> ends, std::uint64_t enough_bytes) const;
  /// Passes each encoded entry of the range to `visit`, and advances after() to the end of the range.
  base::Result<> read(const Entries& entries, const std::function<base::Result<>(base::BytesView entry)>& visit);

 private:
  base::Env* env_;
  std::string directory_;
  std::uint64_t after_;
  std::optional<wal::LogPosition> position_;
};

}  // namespace etcdpp::archive
