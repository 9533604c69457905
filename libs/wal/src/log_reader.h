#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/file_window.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/record.h>
#include <etcdpp/wal/seal.h>

namespace etcdpp::wal {

/// A segment as it is opened for reading or appending.
struct OpenSegment {
  SegmentId id;
  std::string name;
  std::unique_ptr<base::File> file;
};

/// The names of the segments in a directory, in order. The error is kFileNotFound if there are none, and
/// kSegmentMissing if there is a gap.
base::Result<std::vector<std::string>> list_segments(base::Env& env, const std::string& directory);
/// The same, without empty segments at the end (see unbegun_segment.h).
base::Result<std::vector<std::string>> begun_segments(base::Env& env, const std::string& directory);
/// The segments that a reader must read to begin at `index`: the last one whose name has an index not above it, and all
/// later ones.
base::Result<std::vector<std::string>> segments_from(base::Env& env, const std::string& directory, std::uint64_t index);
base::Result<std::vector<OpenSegment>> open_segments(base::Env& env, const std::string& directory,
                                                     const std::vector<std::string>& names, base::OpenMode mode);

/// Adds the command that shows more to an error. Errors that do not concern the content of the log are not changed.
base::Error with_advice(base::Error error, const std::string& directory);

/// Reads the records of consecutive segments, and decides where the log ends (docs/formats/wal.md).
///
/// By etcd's rules, a zero length word ends a segment. In the last segment, a frame that is incomplete, or broken with a
/// whole sector of zeros, comes from a crash (kUnexpectedEof). Everything else that is broken is damage (kCrcMismatch,
/// kBadRecord). Where these rules would end the log, find_damage() has the last word (kLogEndsEarly). One owner. The
/// files must outlive the reader.
class LogReader {
 public:
  struct Item {
    Record record;  ///< valid until the next call
    const OpenSegment* segment = nullptr;
    std::uint64_t offset = 0;
  };

  /// Whether the log ends with the last of the segments.
  enum class Last { kOfLog, kFollowed };

  explicit LogReader(const std::vector<OpenSegment>& segments, Last last = Last::kOfLog) : segments_(segments), last_(last) {}

  /// Returns false if the log ends without damage.
  base::Result<bool> next(Item& item);

  /// Goes on at a frame of the same segment, with this running checksum. A seal needs none, so it can be used to skip damage.
  void go_on_at(std::uint64_t offset, std::uint32_t crc = 0) {
    offset_ = offset;
    crc_ = crc;
    damage_.reset();
  }

  /// The end of the last valid record in the segment that was read last, and the running checksum at that position.
  std::uint64_t last_valid_offset() const { return offset_; }
  std::uint32_t crc() const { return crc_; }
  /// The position of the frame at which next() stopped, as text: "in file 'NAME' at position: N".
  std::string position() const;

  /// Whether an error of next() only says that a crash has torn the tail of the log.
  bool is_torn_tail(const base::Error& error) const;

 private:
  /// Reads one frame of the current segment by etcd's rules. Returns false at its end.
  base::Result<bool> read_frame(Item& item);
  bool in_tail() const { return last_ == Last::kOfLog && current_ + 1 == segments_.size(); }

  const std::vector<OpenSegment>& segments_;
  const Last last_;
  /// What was found beyond an apparent end of the current segment.
  std::optional<Damage> damage_;
  std::size_t current_ = 0;
  bool started_ = false;
  FileWindow window_;
  std::uint64_t offset_ = 0;
  std::uint32_t crc_ = 0;
};

}  // namespace etcdpp::wal
