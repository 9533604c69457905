#pragma once

#include <vector>

#include <etcdpp/wal/interpreter.h>
#include <etcdpp/wal/wal.h>

#include "log_reader.h"

namespace etcdpp::wal {

/// Builds the state of a log from its records, beginning after a marker.
class Replay {
 public:
  explicit Replay(const SnapshotMarker& start) : start_(start) {}

  base::Result<> add(const LogReader::Item& item);

  /// The last index of the log: that of its last entry, or of the start marker.
  std::uint64_t end_index() const { return entries_are_replaced() ? start_.index : last_read(); }
  /// Returns an error if the log ends before something that was once synced.
  base::Result<> check_end(std::uint64_t consistent_index, const std::string& where) const;

  /// Call this once, after the last record.
  ReadResult take_result();

  Interpreter log;
  bool start_found = false;
  std::uint64_t newest_index = 0;

 private:
  std::uint64_t last_read() const { return start_.index + entries_.size(); }
  bool entries_are_replaced() const { return replaced_ && log.state().commit <= start_.index; }

  const SnapshotMarker start_;
  std::vector<raft::Entry> entries_;
  /// An entry or a snapshot up to the start has replaced `entries_`, and no new entry has followed the start since. If
  /// they came back, the log would end in an old term, and the member could elect a leader without committed entries.
  bool replaced_ = false;
};

}  // namespace etcdpp::wal
