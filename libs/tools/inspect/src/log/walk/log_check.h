#pragma once

#include <cstdint>
#include <string>

#include <etcdpp/wal/interpreter.h>

namespace etcdpp::inspect::log {

/// What waldump thinks of the records of a log: whether a start refuses them, or no intact member writes them. It takes
/// the records of valid frames in order, up to the end of the log.
class LogCheck : public wal::Interpreter {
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
  Complaint check(const wal::Record& record);
  /// Does the checks that need all records.
  Complaint finish() const;

  /// What the last record meant.
  const Step& step() const { return step_; }
  std::uint64_t entries() const { return entries_; }
  /// The number of entries that a newer leader has replaced.
  std::uint64_t overwritten() const { return overwritten_; }

 private:
  Complaint judge(const wal::Record& record);
  /// `last` and `term` are those of the entry before it.
  Complaint judge_entry(const wal::EntryFields& entry, std::uint64_t last, std::uint64_t term);
  Complaint judge_state(const raft::HardState& old) const;

  const bool from_first_;
  const bool whole_;
  Step step_;
  /// The first segment begins with an entry after this index, and the marker for that is yet to come.
  std::uint64_t awaited_marker_ = 0;
  /// The highest entry that follows a gap for which there is a marker.
  std::uint64_t bridged_ = 0;
  std::uint64_t before_bridge_ = 0;
  std::uint64_t entries_ = 0;
  std::uint64_t overwritten_ = 0;
};

}  // namespace etcdpp::inspect::log
