#include <etcdpp/wal/interpreter.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include <etcdpp/proto/raft_codec.h>

namespace etcdpp::wal {

namespace {

constexpr std::size_t kMaxRuns = 1 << 20;
constexpr std::size_t kMaxMarkers = 1 << 16;

}  // namespace

raft::Entry EntryFields::copy() const {
  return {type, term, index, data.empty() ? base::SharedBytes() : base::SharedBytes(data)};
}

std::optional<EntryFields> entry_fields(base::BytesView bytes) {
  EntryFields entry;
  proto::WireReader reader(bytes);
  while (reader.next()) {
    if (reader.number() == 4 && reader.is_bytes()) entry.data = reader.bytes();
    if (!reader.is_varint()) continue;
    if (reader.number() == 1 && reader.varint() > 2) return std::nullopt;
    if (reader.number() == 1) entry.type = static_cast<raft::EntryType>(reader.varint());
    if (reader.number() == 2) entry.term = reader.varint();
    if (reader.number() == 3) entry.index = reader.varint();
  }
  return reader.ok() ? std::optional(entry) : std::nullopt;
}

std::string describe_type(const Record& record) {
  switch (static_cast<RecordType>(record.type)) {
    case RecordType::kState:
      return "hard state";
    case RecordType::kSnapshot:
      return "snapshot marker";
    case RecordType::kMetadata:
    case RecordType::kEntry:
    case RecordType::kCrc:
      return record_type_name(record.type);
  }
  return "unexpected block type " + std::to_string(record.type);
}

Interpreter::Step Interpreter::add(const Record& record) {
  switch (static_cast<RecordType>(record.type)) {
    case RecordType::kCrc:
      return {};
    case RecordType::kMetadata:
      return {add_metadata(record.data)};
    case RecordType::kState:
      if (const auto state = proto::decode_hard_state(record.data)) {
        state_ = *state;
        return {Meaning::kHardState};
      }
      break;
    case RecordType::kEntry:
      if (const auto entry = entry_fields(record.data)) return {.meaning = add_entry(*entry), .entry = entry};
      break;
    case RecordType::kSnapshot:
      if (const auto marker = decode_marker(record.data)) return {.meaning = add_marker(*marker), .marker = marker};
      break;
  }
  return {Meaning::kMalformed};
}

Interpreter::Meaning Interpreter::add_metadata(base::BytesView bytes) {
  if (!metadata_.empty() && metadata_ != bytes) return Meaning::kOtherOwner;
  metadata_ = bytes;
  owner_ = decode_metadata(bytes);
  return owner_ ? Meaning::kOwner : Meaning::kMalformed;
}

Interpreter::Meaning Interpreter::add_entry(const EntryFields& entry) {
  const raft::Index index = entry.index;
  Meaning meaning = Meaning::kNextEntry;
  if (!runs_.empty() && index <= last_) meaning = Meaning::kOverwritingEntry;
  if (!runs_.empty() && index > last_ && index - 1 > last_)
    meaning = index - 1 <= highest_marker_ ? Meaning::kEntryAfterSnapshot : Meaning::kEntryAfterGap;

  while (!gaps_.empty() && gaps_.back().first >= index) gaps_.pop_back();
  if (!gaps_.empty()) gaps_.back().last = std::min(gaps_.back().last, index - 1);
  if ((meaning == Meaning::kEntryAfterSnapshot || meaning == Meaning::kEntryAfterGap) && gaps_.size() < kMaxRuns)
    gaps_.push_back({last_ + 1, index - 1, meaning == Meaning::kEntryAfterSnapshot});

  while (!runs_.empty() && runs_.back().first >= index) runs_.pop_back();
  // Beyond the limit, terms are unknown.
  const raft::Term term = runs_.size() < kMaxRuns ? entry.term : 0;
  if (runs_.empty() || runs_.back().term != term) runs_.push_back({index, term});
  last_ = index;
  return meaning;
}

Interpreter::Meaning Interpreter::add_marker(const SnapshotMarker& marker) {
  if (markers_.size() < kMaxMarkers) markers_.push_back(marker);
  highest_marker_ = std::max(highest_marker_, marker.index);
  if (marker.index <= last_ || (owner_ && is_sole_voter(marker, *owner_)))
    reached_marker_ = std::max(reached_marker_, marker.index);

  const raft::Term term = term_at(marker.index);
  if (term == 0) return Meaning::kMarkerWithoutEntry;
  if (term == marker.term) return Meaning::kMarkerOfEntry;
  if (marker.index <= state_.commit) return Meaning::kContradictingMarker;
  const raft::Index first = std::max({first_index(), state_.commit + 1, gaps_.empty() ? 0 : gaps_.back().last + 1});
  if (gaps_.size() < kMaxRuns) gaps_.push_back({first, marker.index, true});
  return Meaning::kReplacingMarker;
}

raft::Term Interpreter::term_at(raft::Index index) const {
  if (index > last_) return 0;
  const auto gap = std::ranges::lower_bound(gaps_, index, {}, &Gap::last);
  if (gap != gaps_.end() && gap->first <= index) return 0;
  const auto next = std::ranges::upper_bound(runs_, index, {}, &Run::first);
  return next == runs_.begin() ? 0 : std::prev(next)->term;
}

std::vector<Interpreter::Gap> Interpreter::gaps() const {
  std::vector<Gap> all = gaps_;
  const SnapshotMarker* start = newest_marker();
  if (last_ != 0 && start != nullptr && start->index > last_) all.push_back({last_ + 1, start->index, true});
  return all;
}

const SnapshotMarker* Interpreter::newest_marker() const {
  for (const SnapshotMarker& marker : markers_ | std::views::reverse)
    if (marker.index <= state_.commit) return &marker;
  return nullptr;
}

}  // namespace etcdpp::wal
