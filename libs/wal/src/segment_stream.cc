#include <etcdpp/wal/segment_stream.h>

#include <utility>
#include <vector>

#include <etcdpp/base/crc32c.h>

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

void FrameEncoder::append(RecordType type, base::BytesView data, base::Bytes& out) {
  if (type != RecordType::kCrc) checksum_ = base::crc32c(checksum_, data);
  const std::size_t size = frame_size(type, checksum_, data.size());
  out.resize(out.size() + size);
  put_frame({out.data() + out.size() - size, size}, type, checksum_, data, {});
}

}  // namespace etcdpp::wal
