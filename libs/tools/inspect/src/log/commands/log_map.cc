#include <etcdpp/inspect/log/log_map.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <limits>
#include <tuple>

#include "log/frames/frame_details.h"
#include "log/walk/log_walker.h"

namespace etcdpp::inspect::log {

struct LogMap::Pages {
  struct Start {
    FrameWalker::Bookmark bookmark;
    std::size_t segment = 0;
    /// The offsets of its first and its last frame.
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::size_t frames = 0;
    /// The range of the indices of its entries. It is empty if there are none.
    std::uint64_t lowest = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t highest = 0;
  };

  /// Reads the frames of a page again.
  base::Result<> visit(const Start& start, const Outline& outline,
                       const std::function<void(const FoundFrame&)>& visitor) const {
    ETCDPP_ASSIGN(SegmentSource source, SegmentSource::open(env, outline.segments[start.segment].path));
    FrameWalker walker;
    ETCDPP_TRY(walker.open(source, start.segment + 1 == outline.segments.size()));
    walker.resume(start.bookmark);
    FoundFrame frame;
    for (std::size_t i = 0; i < start.frames; ++i) {
      ETCDPP_ASSIGN(const bool found, walker.next(frame));
      if (!found) break;
      visitor(frame);
    }
    return {};
  }

  base::Env& env;
  std::deque<Start> starts{};
};

class LogMap::Reader {
 public:
  Reader(LogWalker& walker, Outline& outline, Pages& pages) : walker_(walker), outline_(outline), pages_(pages) {
    walker.on_segment = [this](const std::string& path, std::uint64_t size) {
      outline_.segments.push_back({path, size, 0});
      next_page_ = walker_.bookmark();
    };
  }

  base::Result<> read() {
    for (;;) {
      ETCDPP_ASSIGN(const bool more, walker_.next());
      if (!more) break;
      add_frame(walker_.frame());
    }
    const LogCheck& check = walker_.check();
    outline_.ending = walker_.ending();
    outline_.text = walker_.text();
    const auto segment = std::ranges::find(outline_.segments, walker_.verdict_path(), &Segment::path);
    outline_.decided = {static_cast<std::size_t>(segment - outline_.segments.begin()), walker_.verdict_offset()};
    outline_.owner = check.metadata();
    outline_.frames = walker_.frames();
    outline_.first_index = check.first_index();
    outline_.last_index = check.last_index();
    outline_.commit = check.state().commit;
    return {};
  }

 private:
  /// A page of large frames ends early, so that it is read as quickly as any other.
  static constexpr std::uint64_t kPageBytes = 8 << 20;

  void add_frame(const FoundFrame& frame) {
    const Place place{outline_.segments.size() - 1, frame.offset};
    if (next_page_) pages_.starts.push_back({.bookmark = *next_page_, .segment = place.segment, .first = frame.offset});
    Pages::Start& page = pages_.starts.back();
    page.last = frame.offset;
    const bool full = ++page.frames == kPageFrames || frame.offset - page.first > kPageBytes;
    next_page_ = full ? std::optional(walker_.bookmark()) : std::nullopt;

    Segment& segment = outline_.segments.back();
    const std::uint64_t body = frame.has_record() ? frame.length.length + frame.length.padding : 0;
    segment.used = std::min(frame.offset + wal::kLengthWordSize + body, segment.size);

    if (frame.broken()) {
      ++outline_.broken_frames;
      add_mark(outline_.damage, {place, last_index_ + 1, to_string(frame.verdict)});
    } else if (frame.behind_end) {
      return;
    } else if (const std::optional<EntryView>& entry = walker_.entry()) {
      page.lowest = std::min(page.lowest, entry->index);
      page.highest = std::max(page.highest, entry->index);
      add_entry(*entry, place, segment.used);
    } else if (frame.record.type == static_cast<std::int64_t>(wal::RecordType::kSnapshot)) {
      const auto marker = wal::decode_marker(frame.record.data);
      if (marker && marker->index > 0) add_mark(outline_.snapshots, {place, marker->index});
    }
  }

  void add_entry(const EntryView& entry, Place place, std::uint64_t end) {
    last_index_ = entry.index;
    Run* run = outline_.runs.empty() ? nullptr : &outline_.runs.back();
    if (run && run->begin.segment == place.segment && run->term == entry.term && run->last + 1 == entry.index) {
      run->last = entry.index;
      run->end = end;
    } else if (outline_.runs.size() < kMostMarks) {
      outline_.runs.push_back({place, end, entry.term, entry.index, entry.index});
    }
  }

  static void add_mark(std::vector<Mark>& marks, Mark mark) {
    if (marks.size() < kMostMarks) marks.push_back(std::move(mark));
  }

  LogWalker& walker_;
  Outline& outline_;
  Pages& pages_;
  /// It is set if the next frame begins a page.
  std::optional<FrameWalker::Bookmark> next_page_;
  std::uint64_t last_index_ = 0;
};

base::Result<LogMap> LogMap::read(base::Env& env, const std::string& path, const DumpHooks& hooks) {
  ETCDPP_ASSIGN(const std::vector<LogFiles> logs, find_logs(env, std::span(&path, 1)));
  LogMap map;
  map.outline_.name = logs.front().name;
  auto pages = std::make_shared<Pages>(Pages{.env = env});
  LogWalker walker(env, logs.front(), hooks);
  ETCDPP_TRY(Reader(walker, map.outline_, *pages).read());
  map.pages_ = std::move(pages);
  return map;
}

bool LogMap::exists(base::Env& env, const std::string& path) {
  // find_logs() takes any single file for a segment.
  if (!env.list(path)) return path.find(".wal", path.rfind('/') + 1) != std::string::npos;
  return find_logs(env, std::span(&path, 1)).has_value();
}

base::Result<LogMap::Page> LogMap::page_at(Place place, Contents contents) const {
  Page page;
  const std::deque<Pages::Start>& starts = pages_->starts;
  if (starts.empty()) return page;
  auto start = std::ranges::partition_point(starts, [&](const Pages::Start& each) {
    return std::tie(each.segment, each.first) <= std::tie(place.segment, place.offset);
  });
  if (start != starts.begin()) --start;
  if (start != starts.begin()) page.before = Place{(start - 1)->segment, (start - 1)->last};
  if (start + 1 != starts.end()) page.after = Place{(start + 1)->segment, (start + 1)->first};
  page.segment = start->segment;

  // A frame borrows from the walker, so the chosen one is kept with a copy of its data.
  FoundFrame chosen;
  base::Bytes data;
  ETCDPP_TRY(pages_->visit(*start, outline_, [&](const FoundFrame& frame) {
    if (page.lines.empty() || std::tie(start->segment, frame.offset) <= std::tie(place.segment, place.offset)) {
      page.chosen = page.lines.size();
      chosen = frame;
      data = frame.record.data;
    }
    page.lines.push_back(line_of(frame));
  }));
  chosen.record.data = data;
  if (!page.lines.empty()) write_details(chosen, outline_.segments[start->segment].path, contents, page);
  return page;
}

base::Result<LogMap::Place> LogMap::find(std::uint64_t index) const {
  const auto distance = [index](std::uint64_t lowest, std::uint64_t highest) {
    return index < lowest ? lowest - index : index > highest ? index - highest : 0;
  };
  const Pages::Start* nearest = nullptr;
  for (const Pages::Start& start : pages_->starts) {
    if (start.lowest > start.highest) continue;
    if (!nearest || distance(start.lowest, start.highest) <= distance(nearest->lowest, nearest->highest))
      nearest = &start;
  }
  if (!nearest) return Place();
  Place place{nearest->segment, nearest->first};
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  ETCDPP_TRY(pages_->visit(*nearest, outline_, [&](const FoundFrame& frame) {
    const std::uint64_t found = line_of(frame).index;
    if (found == 0 || distance(found, found) > least) return;
    least = distance(found, found);
    place.offset = frame.offset;
  }));
  return place;
}

}  // namespace etcdpp::inspect::log
