#include <etcdpp/wal/archive.h>

#include <algorithm>
#include <charconv>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/wal/errc.h>
#include <etcdpp/wal/file_window.h>
#include <etcdpp/wal/interpreter.h>

#include "log_reader.h"

namespace etcdpp::wal {

namespace {

/// The longest line that a member writes has less than half of this.
constexpr std::size_t kLongestLine = 128;

/// A word up to the next space. The rest of the line remains.
std::string_view next_word(std::string_view& line) {
  const std::size_t end = std::min(line.find(' '), line.size());
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(std::min(end + 1, line.size()));
  return word;
}

template <typename Number>
std::optional<Number> decimal(std::string_view word) {
  Number value = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
  if (error != std::errc() || end != word.data() + word.size() || value < 0) return std::nullopt;
  return value;
}

/// Follows the indices of a segment, to notice where entries are missing before others.
class IndexWatch {
 public:
  explicit IndexWatch(const SegmentId& id) : last_(id.index == 0 ? 0 : id.index - 1), first_segment_(id.sequence == 0) {}

  void add(const Interpreter::Step& step) {
    if (const auto& entry = step.entry) {
      if (entry->index > last_ + 1) needed_ = entry->index - 1;
      last_ = entry->index;
      normal_seen_ = normal_seen_ || entry->type == raft::EntryType::kNormal;
    } else if (const auto& marker = step.marker; marker && marker->index != 0) {
      // Otherwise, the first leader's own entry comes before the first marker. The keys of a restored member are in its database alone.
      const bool restored = first_segment_ && !normal_seen_;
      if (marker->index > last_ || restored) needed_ = marker->index;
      last_ = std::max(last_, marker->index);
    }
  }
  std::uint64_t needed() const { return needed_; }
  std::uint64_t last() const { return last_; }

 private:
  std::uint64_t last_;
  std::uint64_t needed_ = 0;
  const bool first_segment_;
  bool normal_seen_ = false;
};

}  // namespace

std::string moment_line(const Moment& moment) {
  return base::rfc3339(moment.wall_milliseconds) + " " + std::to_string(moment.index) + " " + std::to_string(moment.revision) + "\n";
}

std::optional<Moment> parse_moment_line(std::string_view line) {
  const auto time = base::parse_rfc3339(next_word(line));
  const auto index = decimal<std::uint64_t>(next_word(line));
  const auto revision = decimal<std::int64_t>(next_word(line));
  if (!time || !index || !revision || !line.empty()) return std::nullopt;
  return Moment{*time, *index, *revision};
}

base::Result<> visit_moments(base::Env& env, const std::string& path, const std::function<void(const Moment&)>& visit) {
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kReadOnly));
  FileWindow window;
  ETCDPP_TRY(window.attach(*file));
  for (std::uint64_t at = 0; at < window.size();) {
    ETCDPP_ASSIGN(const base::BytesView text, window.view(at, kLongestLine));
    if (text.empty()) return {};
    const std::size_t end = text.find('\n');
    if (end != base::BytesView::npos)
      if (const auto moment = parse_moment_line(text.substr(0, end))) visit(*moment);
    at += end == base::BytesView::npos ? text.size() : end + 1;
  }
  return {};
}

base::Result<SegmentFacts> read_segment(base::Env& env, const std::string& path, const SegmentId& id) {
  std::vector<OpenSegment> segments(1);
  segments[0].id = id;
  ETCDPP_ASSIGN(segments[0].file, env.open(path, base::OpenMode::kReadOnly));
  LogReader reader(segments);
  SegmentFacts facts;
  Interpreter log;
  IndexWatch indices(id);
  std::uint64_t records = 0;
  for (LogReader::Item item;; ++records) {
    ETCDPP_ASSIGN(const bool more, reader.next(item));
    if (!more) break;
    if (records == 0) facts.first_checksum = item.record.crc;
    indices.add(log.add(item.record));
  }
  if (records == 0) return base::Error(Errc::kUnexpectedEof, path + " has no record");
  facts.owner = log.metadata().value_or(Metadata{});
  facts.last_checksum = reader.crc();
  facts.needed_database = indices.needed();
  facts.last_index = indices.last();
  return facts;
}

base::Result<std::uint32_t> first_checksum(base::Env& env, const std::string& path) {
  std::vector<OpenSegment> segments(1);
  ETCDPP_ASSIGN(segments[0].file, env.open(path, base::OpenMode::kReadOnly));
  LogReader reader(segments);
  LogReader::Item item;
  ETCDPP_ASSIGN(const bool any, reader.next(item));
  if (!any) return base::Error(Errc::kUnexpectedEof, path + " has no record");
  return item.record.crc;
}

}  // namespace etcdpp::wal
