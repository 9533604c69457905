#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/layout.h>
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

/// The segments of a log, in order. The error is kFileNotFound if there is none.
base::Result<std::vector<SegmentId>> segments_in(base::Env& env, const std::string& directory);
/// Those of them that may contain the log's entries after this index.
std::span<const SegmentId> segments_after(std::span<const SegmentId> segments, std::uint64_t index);

/// The beginning of a record in a log.
struct LogPosition {
  std::uint64_t sequence = 0;
  SegmentReader::Position within{};
};
/// Visits the records of a log that a member may be writing, until `visit` returns true. It begins at `from`, or with
/// the first segment that may contain entries after the index `after`. The records include entries that were replaced
/// later. Returns the position after the last visited record, or kLogEndsEarly at the end of the log.
base::Result<LogPosition> scan_records(base::Env& env, const std::string& directory, std::uint64_t after,
                                       const std::optional<LogPosition>& from,
                                       const std::function<base::Result<bool>(const Record&)>& visit);

/// Makes the frames of a segment that is not part of a member's log. It is pure.
class FrameEncoder {
 public:
  void append(RecordType type, base::BytesView data, base::Bytes& out);

 private:
  std::uint32_t checksum_ = 0;
};

}  // namespace etcdpp::wal
