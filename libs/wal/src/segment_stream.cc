#include <etcdpp/wal/segment_stream.h>

#include <utility>
#include <vector>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/wal/errc.h>

#include "frame.h"
#include "log_reader.h"

namespace etcdpp::wal {

struct SegmentReader::State {
  std::vector<OpenSegment> segments = std::vector<OpenSegment>(1);
  LogReader reader{segments, LogReader::Last::kFollowed};
};

SegmentReader::SegmentReader(std::unique_ptr<base::File> segment, Position from) : state_(std::make_unique<State>()) {
  state_->segments.front().file = std::move(segment);
  state_->reader.go_on_at(from.offset, from.checksum);
}

SegmentReader::~SegmentReader() = default;

base::Result<std::optional<Record>> SegmentReader::next() {
  LogReader::Item item;
  ETCDPP_ASSIGN(const bool there, state_->reader.next(item));
  return there ? std::optional(item.record) : std::nullopt;
}

SegmentReader::Position SegmentReader::position() const {
  return {state_->reader.last_valid_offset(), state_->reader.crc()};
}

base::Result<std::vector<SegmentId>> segments_in(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(const auto names, env.list(directory));
  std::vector<SegmentId> ids;
  for (const std::string& name : names)
    if (const auto id = parse_segment_name(name)) ids.push_back(*id);
  if (ids.empty()) return base::Error(Errc::kFileNotFound, directory);
  return ids;
}

std::span<const SegmentId> segments_after(std::span<const SegmentId> segments, std::uint64_t index) {
  // When a segment began, the log ended before the index in its name.
  for (std::size_t count = 1; count < segments.size(); ++count)
    if (segments.last(count).front().index <= index + 1) return segments.last(count);
  return segments;
}

base::Result<LogPosition> scan_records(base::Env& env, const std::string& directory, std::uint64_t after,
                                       const std::optional<LogPosition>& from,
                                       const std::function<base::Result<bool>(const Record&)>& visit) {
  ETCDPP_ASSIGN(const auto segments, segments_in(env, directory));
  for (const SegmentId& segment : segments_after(segments, after)) {
    if (from && segment.sequence < from->sequence) continue;
    const auto begin = from && from->sequence == segment.sequence ? from->within : SegmentReader::Position{};
    ETCDPP_ASSIGN(auto file, env.open(directory + "/" + segment_name(segment), base::OpenMode::kReadOnly));
    for (SegmentReader reader(std::move(file), begin);;) {
      ETCDPP_ASSIGN(const auto record, reader.next());
      if (!record) break;
      ETCDPP_ASSIGN(const bool enough, visit(*record));
      if (enough) return LogPosition{segment.sequence, reader.position()};
    }
  }
  return base::Error(Errc::kLogEndsEarly, directory + " lacks applied entries after " + std::to_string(after));
}

void FrameEncoder::append(RecordType type, base::BytesView data, base::Bytes& out) {
  if (type != RecordType::kCrc) checksum_ = base::crc32c(checksum_, data);
  const std::size_t size = frame_size(type, checksum_, data.size());
  out.resize(out.size() + size);
  put_frame({out.data() + out.size() - size, size}, type, checksum_, data, {});
}

}  // namespace etcdpp::wal
