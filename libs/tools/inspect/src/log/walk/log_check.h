#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/raft/types.h>
#include <etcdpp/wal/record.h>
#include <etcdpp/wal/wal.h>

#include "log/entries/entry_view.h"

namespace etcdpp::inspect::log {

/// Checks whether the records of a log agree with each other. It does the checks of Replay, but keeps no entries. It
/// takes the records of valid frames in order, up to the end of the log.
class LogCheck {
 public:
  /// `from_first`: the first segment of the log is there, so the first entry has index 1. `whole`: there is everything
  /// that a start needs.
  LogCheck(bool from_first, bool whole) : from_first_(from_first), whole_(whole) {}

  struct Complaint {
    /// True if a start refuses the log. Otherwise a start does not notice the fault, but something is still wrong.
    bool refused = false;
    std::string text;
    explicit operator bool() const { return !text.empty(); }
  };
  /// `entry` is the view of an entry record. It is empty for other records.
  Complaint add(const wal::Record& record, const std::optional<EntryView>& entry);
  /// Does the checks that need all records.
  Complaint finish() const;

  /// What a reader has collected at this point, beginning with the newest valid marker.
  std::uint64_t first_index() const { return first_; }
  std::uint64_t last_index() const { return last_; }
  std::uint64_t end_index() const { return std::max(last_, end_marker_); }
  std::uint64_t entries() const { return entries_; }
  /// The number of entries that a newer leader has replaced.
  std::uint64_t overwritten() const { return overwritten_; }
  std::uint64_t first_term() const { return runs_.empty() ? 0 : runs_.front().term; }
  std::uint64_t last_term() const { return runs_.empty() ? 0 : runs_.back().term; }
  /// The term of an entry, or 0 if it is not known.
  std::uint64_t term_at(std::uint64_t index) const;
  const raft::HardState& state() const { return state_; }
  const std::optional<wal::Metadata>& metadata() const { return owner_; }
  /// The snapshot markers, in the order of the log.
  const std::vector<wal::SnapshotMarker>& markers() const { return markers_; }
  /// Entries `first` to `last` are not in the log, although it goes on after them.
  struct Gap {
    std::uint64_t first;
    std::uint64_t last;
    /// A snapshot marker stands for them, so the member has got their result as a database.
    bool snapshot;
  };
  /// The gaps after the first entry, in order. The last one may reach to the end of the log.
  std::vector<Gap> gaps() const;
  /// The marker from which a start reads: the last one at or below the commit index.
  const wal::SnapshotMarker* newest_marker() const;

 private:
  // The indices from `first` up to the next run have this term.
  struct Run {
    std::uint64_t first;
    std::uint64_t term;
  };

  Complaint add_record(const wal::Record& record, const std::optional<EntryView>& entry);
  Complaint add_entry(const EntryView& entry);
  Complaint add_state(const raft::HardState& state);
  Complaint add_marker(wal::SnapshotMarker marker);

  const bool from_first_;
  const bool whole_;
  base::Bytes metadata_;
  std::optional<wal::Metadata> owner_;
  std::vector<Run> runs_;
  std::vector<wal::SnapshotMarker> markers_;
  std::vector<Gap> gaps_;
  /// The first segment begins with an entry after this index, and the marker for that is yet to come.
  std::uint64_t awaited_marker_ = 0;
  std::uint64_t first_ = 0;
  std::uint64_t last_ = 0;
  std::uint64_t end_marker_ = 0;
  /// The highest marker whose index the entries reached, or must have reached.
  std::uint64_t marked_ = 0;
  /// The highest entry that follows a gap for which there is a marker.
  std::uint64_t bridged_ = 0;
  std::uint64_t before_bridge_ = 0;
  std::uint64_t entries_ = 0;
  std::uint64_t overwritten_ = 0;
  raft::HardState state_;
};

}  // namespace etcdpp::inspect::log
