#include <etcdpp/wal/remains.h>

#include <algorithm>

#include <etcdpp/base/storage_fault.h>
#include <etcdpp/wal/errc.h>
#include <etcdpp/wal/interpreter.h>

#include "log_reader.h"
#include "unbegun_segment.h"

namespace etcdpp::wal {

namespace {

/// Unlike begun_segments(), this accepts gaps.
base::Result<std::vector<std::string>> remaining_segments(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(std::vector<std::string> names, env.list(directory));
  std::erase_if(names, [](const std::string& name) { return !parse_segment_name(name); });
  if (names.empty()) return base::Error(Errc::kFileNotFound, directory);
  while (names.size() > 1) {
    const base::Result<bool> unbegun = is_unbegun(env, directory + "/" + names.back());
    if (!unbegun && !base::is_corrupt_or_unreadable(unbegun.error())) return unbegun.error();
    if (!unbegun.value_or(false)) break;
    names.pop_back();
  }
  return names;
}

/// The position of the first frame after `from` that may be a seal with this secret. The reader then checks it.
std::optional<std::uint64_t> next_seal(base::File& file, const Seal& first, std::uint64_t from) {
  constexpr std::size_t kPiece = std::size_t{1} << 18;
  const base::Bytes secret = encode_seal(first).substr(0, sizeof first.secret);
  FileWindow window;
  if (!window.attach(file)) return std::nullopt;
  for (std::uint64_t offset = from; offset < window.size(); offset += kPiece - kSealSize) {
    const base::BytesView piece = window.view(offset, kPiece).value_or(base::BytesView());
    for (std::size_t at = piece.find(secret); at != base::BytesView::npos; at = piece.find(secret, at + 1)) {
      const Record record{static_cast<std::int64_t>(RecordType::kCrc), 0, piece.substr(at, kSealSize)};
      // A seal's data begin 14 to 18 bytes into its frame, and frames are aligned.
      for (const std::uint64_t before : {1U, 2U}) {
        const std::uint64_t frame = ((offset + at) / kLengthWordSize - before) * kLengthWordSize;
        if (frame > from && frame < offset + at && seal_in(record, frame)) return frame;
      }
    }
  }
  return std::nullopt;
}

class RemainsReader {
 public:
  explicit RemainsReader(std::optional<raft::Index> applied) : applied_(applied) {}

  base::Result<> read(const std::vector<OpenSegment>& segment, LogReader::Last last) {
    const OpenSegment& present = segment.front();
    if (checksum_ && present.id.sequence != found_.newest_segment + 1)
      hole("a segment is missing before " + present.file->path());
    found_.newest_segment = present.id.sequence;
    LogReader reader(segment, last);
    std::optional<Seal> first_seal;
    for (LogReader::Item item;;) {
      const base::Result<bool> next = reader.next(item);
      if (next && *next) {
        if (item.offset == 0) first_seal = seal_in(item.record, 0);
        if (item.offset == 0 && checksum_.value_or(item.record.crc) != item.record.crc)
          hole("records are missing before " + present.file->path());
        if (!add(item.record))
          hole("the record in file '" + present.file->path() + "' at position " + std::to_string(item.offset) +
               " contradicts those before it");
        continue;
      }
      if (next || reader.is_torn_tail(next.error())) break;
      if (!base::is_corrupt_or_unreadable(next.error())) return next.error();
      hole(next.error().message());
      const auto seal = first_seal ? next_seal(*present.file, *first_seal, reader.last_valid_offset()) : std::nullopt;
      if (!seal) break;
      reader.go_on_at(*seal);
    }
    checksum_ = reader.crc();
    return {};
  }

  Remains finish(const std::string& directory) && {
    if (!found_.owner) hole("the log in " + directory + " has no metadata");
    if (knows_end_) found_.end = end_;
    if (applied_ && knows_end_ && continues_ && end_.second >= *applied_ && highest_marker_ <= *applied_)
      found_.rest = std::move(rest_);
    return std::move(found_);
  }

 private:
  void hole(std::string what) {
    if (found_.damage.empty()) found_.damage = std::move(what);
    found_.hard_state = {};
    knows_end_ = continues_ = false;
    log_ = {};
  }

  /// These return false if the record cannot be right.
  bool add(const Record& record) {
    using enum Interpreter::Meaning;
    const auto [meaning, entry, marker] = log_.add(record);
    if (entry) return (meaning != kEntryAfterGap || entry->index <= highest_marker_ + 1) && add_entry(*entry);
    if (marker) return add_marker(*marker);
    if (meaning == kHardState) {
      if (log_.state().term < found_.hard_state.term || !add_term(log_.state().term)) return false;
      found_.hard_state = log_.state();
    }
    if (meaning != kOwner) return meaning == kHardState || meaning == kNothing;
    if (!found_.owner) found_.owner = log_.metadata();
    return found_.owner == log_.metadata();
  }

  /// No checksum covers the type of a record. If it changes, the field that is read as the term is 0 or a member's id.
  bool add_term(raft::Term term) {
    if (term == 0 || term >= raft::Term{1} << 48) return false;
    found_.highest_term = std::max(found_.highest_term, term);
    return true;
  }

  bool add_entry(const EntryFields& entry) {
    if (!add_term(entry.term)) return false;
    end_ = {entry.term, entry.index};
    knows_end_ = true;
    if (!applied_) return true;
    // An entry replaces the one at its index, and all after that.
    const raft::Index place = std::max(entry.index, *applied_ + 1) - (*applied_ + 1);
    continues_ = place == 0 || (continues_ && place <= rest_.size());
    rest_.resize(continues_ ? place : 0);
    if (continues_ && entry.index > *applied_) rest_.push_back(entry.copy());
    return true;
  }

  bool add_marker(const SnapshotMarker& marker) {
    if (marker.index == 0) return marker.term == 0;
    if (!add_term(marker.term)) return false;
    highest_marker_ = std::max(highest_marker_, marker.index);
    if (std::pair(marker.term, marker.index) <= end_) return true;
    // The log continues after the snapshot of another member.
    end_ = {marker.term, marker.index};
    rest_.clear();
    return true;
  }

  const std::optional<raft::Index> applied_;
  Remains found_;
  std::optional<std::uint32_t> checksum_;  // at the end of the segment before
  Interpreter log_;                        // of the records since the last hole
  raft::Index highest_marker_ = 0;         // also of those before it
  std::pair<raft::Term, raft::Index> end_{};
  bool knows_end_ = true;
  bool continues_ = false;
  std::vector<raft::Entry> rest_;
};

}  // namespace

base::Result<Remains> read_remains(base::Env& env, const std::string& directory, std::optional<raft::Index> applied) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, remaining_segments(env, directory));
  RemainsReader reader(applied);
  for (const std::string& name : names) {
    ETCDPP_ASSIGN(const auto segment, open_segments(env, directory, {name}, base::OpenMode::kReadOnly));
    ETCDPP_TRY(segment.front().file->drop_cache());
    ETCDPP_TRY(reader.read(segment, name == names.back() ? LogReader::Last::kOfLog : LogReader::Last::kFollowed));
  }
  return std::move(reader).finish(directory);
}

base::Result<std::uint64_t> newest_segment(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, remaining_segments(env, directory));
  return parse_segment_name(names.back())->sequence;
}

}  // namespace etcdpp::wal
