#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/archive.h>
#include <etcdpp/wal/segment_stream.h>

namespace etcdpp::archive {

/// A moment, and the term of its entry. The term is 0 if it is not known.
struct Applied : wal::Moment {
  std::uint64_t term = 0;
};

/// Reads the committed entries of a log that a member is writing.
///
/// A log also has entries that were replaced later, or may still be. But an entry that was applied is committed and
/// synced, and by raft's log matching, so is all that led to it when it was written. So a first pass looks for such an
/// entry and notes the terms before it, and a second one delivers the entries with these terms.
///
/// Threads: one. Memory: the largest entry. Errors: those of wal::SegmentReader.
class LogTail {
 public:
  /// The next entry is the one after `after`.
  LogTail(base::Env& env, std::string directory, std::uint64_t after)
      : env_(&env), directory_(std::move(directory)), after_(after) {}
  std::uint64_t after() const { return after_; }

  /// Committed entries without a gap. There are none if `after` is `last.index`.
  struct Entries {
    /// This is above after() if the log lacks entries, because they were purged or came in a snapshot.
    std::uint64_t after = 0;
    Applied last{};
    /// The id of the request in the last entry, or 0.
    std::uint64_t request = 0;
    std::uint64_t bytes = 0;
    /// The first index of each term, and that term.
    std::map<std::uint64_t, std::uint64_t> terms{};

    /// It is 0 before the first entry.
    std::uint64_t term_of(std::uint64_t index) const;
  };
  /// Finds the entries up to one of `ends`, which ascend from above after(): the first at which they have
  /// `enough_bytes`, or the last before a gap. The member must have applied the last of them.
  base::Result<Entries> find(std::span<const Applied> ends, std::uint64_t enough_bytes) const;
  /// Visits these entries, each as the data of its record, and moves past them.
  base::Result<> read(const Entries& entries, const std::function<base::Result<>(base::BytesView entry)>& visit);

 private:
  base::Env* env_;
  std::string directory_;
  std::uint64_t after_;
  std::optional<wal::LogPosition> position_;
};

}  // namespace etcdpp::archive
