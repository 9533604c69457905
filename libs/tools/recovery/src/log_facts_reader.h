#pragma once

#include <string>

#include <etcdpp/raft/types.h>
#include <etcdpp/recovery/survey.h>
#include <etcdpp/wal/interpreter.h>

namespace etcdpp::recovery {

/// Collects the facts of a log from its records, which it gets in the order of the log. This is pure.
class LogFactsReader {
 public:
  explicit LogFactsReader(std::string path);

  /// A record that cannot be decoded is ignored.
  void add(const wal::Record& record);
  LogFacts finish();

 private:
  void add_state(const raft::HardState& state);
  void add_marker(const wal::SnapshotMarker& marker, bool replaces);
  void add_entry(const raft::Entry& entry);
  void drop_from(raft::Index index);

  wal::Interpreter log_;
  LogFacts facts_;
  raft::Index first_marker_ = 0;
  raft::Index first_normal_ = 0;
  /// The log has the marker with which every log begins, so no segment was purged.
  bool has_beginning_ = false;
  /// It has an entry or a snapshot that an elected leader has made.
  bool has_met_leader_ = false;
};

}  // namespace etcdpp::recovery
