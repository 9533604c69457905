#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/record.h>

namespace etcdpp::wal {

/// Reads the records of one segment, and verifies their checksums. A member may be appending to it.
///
/// Threads: one. Errors: kCrcMismatch, kBadRecord and kUnexpectedEof for a frame that is damaged or not written yet,
/// and those of the system.
class SegmentReader {
 public:
  /// The beginning of a frame, and the running checksum there.
  struct Position {
    std::uint64_t offset = 0;
    std::uint32_t checksum = 0;
  };

  SegmentReader(std::unique_ptr<base::File> segment, Position from);
  ~SegmentReader();

  /// The record is valid until the next call. There is none at the end.
  base::Result<std::optional<Record>> next();
  /// Where the next record is.
  Position position() const;

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

/// Makes the frames of a segment that is not part of a member's log. It is pure.
class FrameEncoder {
 public:
  void append(RecordType type, base::BytesView data, base::Bytes& out);

 private:
  std::uint32_t checksum_ = 0;
};

}  // namespace etcdpp::wal
