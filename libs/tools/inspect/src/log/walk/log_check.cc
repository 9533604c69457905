#include "log_check.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "record_shape.h"

namespace etcdpp::inspect::log {

namespace {
LogCheck::Complaint refuse(std::string text) { return {true, std::move(text)}; }
LogCheck::Complaint wonder(std::string text) { return {false, std::move(text)}; }
}  // namespace

LogCheck::Complaint LogCheck::check(const wal::Record& record) {
  Complaint complaint = judge(record);
  if (!complaint && !has_shape_of_its_type(record))
    complaint = wonder(fmt::format("the data of a record does not match its type {}, so the type is probably damaged (no checksum covers it)", wal::record_type_name(record.type)));
  return complaint;
}

LogCheck::Complaint LogCheck::judge(const wal::Record& record) {
  const raft::HardState old = state();
  const std::uint64_t last = last_index(), term = last_term();
  step_ = add(record);
  if (step_.entry) return judge_entry(*step_.entry, last, term);
  if (step_.marker && step_.marker->index == awaited_marker_) awaited_marker_ = 0;
  switch (step_.meaning) {
    case Meaning::kOtherOwner: return refuse("conflicting metadata");
    case Meaning::kMalformed:
      if (record.type < 1 || record.type > 5) return refuse(wal::describe_type(record));
      return refuse("the " + wal::describe_type(record) + " cannot be decoded");
    case Meaning::kHardState: return judge_state(old);
    case Meaning::kContradictingMarker:
      return wonder(fmt::format("the snapshot marker of index {} has term {}, but the entry has term {}",
                                step_.marker->index, step_.marker->term, term_at(step_.marker->index)));
    default: return {};
  }
}

LogCheck::Complaint LogCheck::judge_entry(const wal::EntryFields& entry, std::uint64_t last, std::uint64_t term) {
  // `etcdctl backup` of etcd 3.4 writes the entries first, and then the marker after which they begin.
  const bool begins_late = ++entries_ == 1 && from_first_ && entry.index > 1;
  if (begins_late && entry.index - 1 > highest_marker()) awaited_marker_ = entry.index - 1;
  if ((begins_late || step_.meaning == Meaning::kEntryAfterSnapshot) && entry.index >= bridged_) {
    bridged_ = entry.index;
    before_bridge_ = last;
  }
  if (step_.meaning == Meaning::kEntryAfterGap)
    return refuse(fmt::format("entry {} follows {}: slice bounds out of range", entry.index,
                              std::max(last, highest_marker())));
  if (step_.meaning == Meaning::kNextEntry && entry.term < term)
    return wonder(fmt::format("the term goes back from {} to {} at entry {}", term, entry.term, entry.index));
  if (step_.meaning != Meaning::kOverwritingEntry) return {};
  overwritten_ += last - entry.index + 1;
  if (entry.index > state().commit) return {};
  return wonder(fmt::format("entry {} is overwritten, although the commit index is {}", entry.index, state().commit));
}

LogCheck::Complaint LogCheck::judge_state(const raft::HardState& old) const {
  const raft::HardState& state = this->state();
  if (state.term < old.term) return wonder(fmt::format("the hard state's term goes back from {} to {}", old.term, state.term));
  if (state.commit < old.commit) return wonder(fmt::format("the commit index goes back from {} to {}", old.commit, state.commit));
  if (state.term == old.term && old.vote != 0 && state.vote != old.vote)
    return wonder(fmt::format("two votes in term {}: for {:x} and for {:x}", state.term, old.vote, state.vote));
  return {};
}

LogCheck::Complaint LogCheck::finish() const {
  if (!metadata())
    return refuse("it ends before its metadata, so it is unknown which member it belongs to");
  if (awaited_marker_ != 0)
    return refuse(fmt::format("entry {} is the first, and no marker stands for the entries before it: slice bounds out of range", awaited_marker_ + 1));
  // If only a later segment is read, its first records refer to entries before it.
  const bool sees_entries = whole_ || first_index() != 0;
  // A start reads from the newest marker at or below the commit index.
  const std::uint64_t commit = state().commit;
  const wal::SnapshotMarker* start = newest_marker();
  const std::uint64_t end = std::max(last_index(), start ? start->index : 0);
  if (sees_entries && commit > end)
    return refuse(fmt::format("the last hard state's commit {} is above the last entry {}: synced data is missing",
                              commit, end));
  if (whole_ && bridged_ > (start ? start->index : 0) + 1)
    return refuse(fmt::format("entry {} follows {}, and no marker between them is at or below the commit index {}: slice bounds out of range", bridged_,
                              before_bridge_, commit));
  if (sees_entries && reached_marker() > end)
    return refuse(fmt::format("a snapshot marker's index {} is above the last entry {}: synced data is missing",
                              reached_marker(), end));
  if (whole_ && !from_first_ && !newest_marker())
    return refuse("its first segments are missing, and no snapshot marker is at or below the commit index, so a start cannot begin anywhere");
  return {};
}

}  // namespace etcdpp::inspect::log
