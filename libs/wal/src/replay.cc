#include "replay.h"

#include <algorithm>

namespace etcdpp::wal {

base::Result<> Replay::add(const LogReader::Item& item) {
  using enum Interpreter::Meaning;
  const auto where = [&] { return "in file '" + item.segment->file->path() + "' at position: " + std::to_string(item.offset); };
  const auto [meaning, entry, marker] = log.add(item.record);
  if (meaning == kOtherOwner) return base::Error(Errc::kMetadataConflict, where());
  if (meaning == kMalformed) return base::Error(Errc::kBadRecord, describe_type(item.record) + " " + where());
  if (entry) newest_index = entry->index;
  if (entry && entry->index <= start_.index) replaced_ = true;
  if (entry && entry->index > start_.index) {
    if (entry->index - 1 > last_read())
      return base::Error(Errc::kSliceOutOfRange, "entry " + std::to_string(entry->index) + " follows " +
                                                     std::to_string(last_read()) + ", " + where());
    entries_.resize(static_cast<std::size_t>(entry->index - start_.index - 1));
    if (entries_.empty()) replaced_ = false;
    entries_.push_back(entry->copy());
  }
  if (!marker) return {};
  newest_index = std::max(newest_index, marker->index);
  // A snapshot after the start has not come into force.
  if (meaning == kReplacingMarker && marker->index <= start_.index) replaced_ = true;
  if (marker->index != start_.index) return {};
  start_found = true;
  if (marker->term == start_.term) return {};
  return base::Error(Errc::kSnapshotMismatch, "term " + std::to_string(marker->term) + " instead of " +
                                                  std::to_string(start_.term) + ", " + where());
}

ReadResult Replay::take_result() {
  if (entries_are_replaced()) entries_.clear();
  return {log.metadata().value_or(Metadata{}), log.state(), std::move(entries_), false, std::nullopt};
}

base::Result<> Replay::check_end(std::uint64_t consistent_index, const std::string& where) const {
  const auto missing = [&](std::uint64_t index, const char* what) {
    return base::Error(Errc::kLogEndsEarly, "the log ends at index " + std::to_string(end_index()) + " (" + where + "), but " +
                                                what + " is " + std::to_string(index))
        .with_next_step("restore the log from a backup of the same time");
  };
  if (log.state().commit > end_index()) return missing(log.state().commit, "its last hard state's commit");
  if (consistent_index > end_index()) return missing(consistent_index, "the database's consistent index");
  if (log.reached_marker() > last_read()) return missing(log.reached_marker(), "a snapshot marker's index");
  return {};
}

}  // namespace etcdpp::wal
