#include "effective_log.h"

#include <algorithm>

namespace etcdpp::inspect::log {

namespace {

constexpr std::uint64_t kStretchBytes = 1 << 20;
constexpr std::size_t kMaxOpenSegments = 256;

base::Error changed_meanwhile(const std::string& path) {
  return {std::make_error_code(std::errc::io_error), path + " has changed while it was read; run the command again"};
}

}  // namespace

base::Result<> EffectiveLog::read(LogWalker& walker) {
  std::uint64_t next_offset = 0;
  for (;;) {
    ETCDPP_ASSIGN(const bool more, walker.next());
    if (!more) return {};
    const FoundFrame& frame = walker.frame();
    if (frame.broken() || frame.behind_end) {
      may_extend_ = false;
      after_damage_ = true;
      continue;
    }
    if (frame.offset != next_offset) may_extend_ = false;
    next_offset = frame.offset + wal::kLengthWordSize + frame.length.length + frame.length.padding;
    const LogCheck& check = walker.check();
    if (walker.entry()) {
      add_entry(walker);
    } else if (const auto& marker = check.step().marker) {
      add_marker(*marker);
    } else if (!stretches_.empty() && check.state().commit <= stretches_.back().last) {
      committed_ = std::max(committed_, check.state().commit);
    }
  }
}

void EffectiveLog::add_entry(const LogWalker& walker) {
  const FoundFrame& frame = walker.frame();
  const EntryView& entry = *walker.entry();
  if (entry.normal()) only_members_ = false;
  const std::uint64_t end = frame.offset + wal::kLengthWordSize + frame.length.length;
  std::uint64_t position = 0;
  if (!stretches_.empty()) {
    Stretch& last = stretches_.back();
    const bool follows = entry.index == last.last + 1;
    if (may_extend_ && follows && entry.term == last.term && walker.file() == last.file &&
        end - last.begin <= kStretchBytes) {
      last.last = entry.index;
      last.end = end;
      return;
    }
    // The lost entries may have overwritten the last ones, unless the same leader goes on.
    if ((after_damage_ || entry.index > last.last + 1) && entry.term != last.term) doubt_uncommitted();
    position = last.position + (last.end - last.begin);
  }
  while (!stretches_.empty() && stretches_.back().first >= entry.index) stretches_.pop_back();
  if (!stretches_.empty()) stretches_.back().last = std::min(stretches_.back().last, entry.index - 1);
  stretches_.push_back({.first = entry.index,
                        .last = entry.index,
                        .term = entry.term,
                        .file = walker.file(),
                        .begin = frame.offset,
                        .end = end,
                        .position = position,
                        .begins_unchecked = frame.verdict == FrameVerdict::kUnchecked});
  may_extend_ = true;
  after_damage_ = false;
}

void EffectiveLog::add_marker(const wal::SnapshotMarker& marker) {
  if (marker.index == 0 || stretches_.empty()) return;
  if (only_members_ && marker.index <= stretches_.back().last) restored_ = true;
  // The member has not made this snapshot from its own entries. It has received it.
  if (marker.index > committed_ && term_at(marker.index) != marker.term && marker.index >= stretches_.front().first)
    doubt_uncommitted();
}

void EffectiveLog::doubt_uncommitted() {
  for (auto at = stretches_.rbegin(); at != stretches_.rend() && at->last > committed_; ++at) {
    if (at->trusted_up_to <= committed_) break;
    at->trusted_up_to = committed_;
  }
  may_extend_ = false;
}

std::uint64_t EffectiveLog::term_at(std::uint64_t index) const {
  const auto at = std::ranges::lower_bound(stretches_, index, {}, &Stretch::last);
  return at != stretches_.end() && at->first <= index && index <= at->trusted_up_to ? at->term : 0;
}

base::Result<> EffectiveLog::read_bytes(std::size_t file, std::uint64_t offset, std::size_t size, base::Bytes& out) {
  auto source = sources_.find(file);
  if (source == sources_.end()) {
    if (sources_.size() == kMaxOpenSegments) sources_.erase(sources_.begin());
    ETCDPP_ASSIGN(SegmentSource opened, SegmentSource::open(env_, files_.files[file]));
    source = sources_.emplace(file, std::move(opened)).first;
  }
  out.resize(size);
  ETCDPP_ASSIGN(const std::size_t got, source->second.read_at(offset, out.data(), size));
  if (got != size) return changed_meanwhile(files_.files[file]);
  return {};
}

base::Result<std::span<const EffectiveLog::Entry>> EffectiveLog::load(const Stretch& stretch) {
  entries_.clear();
  loaded_position_ = stretch.position;
  ETCDPP_TRY(read_bytes(stretch.file, stretch.begin, stretch.end - stretch.begin, loaded_));
  for (std::uint64_t at = 0; entries_.size() <= stretch.last - stretch.first;) {
    if (at + wal::kLengthWordSize > loaded_.size()) return changed_meanwhile(files_.files[stretch.file]);
    const wal::LengthWord word = wal::decode_length_word(base::get_le64(loaded_.data() + at));
    const auto record = wal::decode_record(base::BytesView(loaded_).substr(at + wal::kLengthWordSize, word.length));
    if (record && record->type == static_cast<std::int64_t>(wal::RecordType::kEntry)) {
      const auto view = view_entry(record->data);
      if (view && view->index == stretch.first + entries_.size()) entries_.push_back({*view, stretch.begin + at});
    }
    at += wal::kLengthWordSize + word.length + word.padding;
  }
  return std::span<const Entry>(entries_);
}

std::uint64_t EffectiveLog::position_of(base::BytesView part) const {
  return part.empty() ? 0 : loaded_position_ + static_cast<std::uint64_t>(part.data() - loaded_.data());
}

base::BytesView EffectiveLog::bytes_at(std::uint64_t position, std::size_t size) {
  if (size == 0) return {};
  if (position >= loaded_position_ && position + size <= loaded_position_ + loaded_.size())
    return base::BytesView(loaded_).substr(position - loaded_position_, size);
  const Stretch& stretch = *std::prev(std::ranges::upper_bound(stretches_, position, {}, &Stretch::position));
  base::Result<> done = read_bytes(stretch.file, stretch.begin + (position - stretch.position), size, part_);
  if (done) return part_;
  status_ = std::move(done);
  return {};
}

}  // namespace etcdpp::inspect::log
