#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>

#include <etcdpp/wal/file_window.h>
#include <etcdpp/wal/record.h>
#include <etcdpp/wal/seal.h>

#include "segment_source.h"

namespace etcdpp::inspect::log {

enum class FrameVerdict {
  kOk,
  kUnchecked,    ///< the expected checksum is unknown here, because bytes before were skipped
  kCrcMismatch,
  kUndecodable,  ///< not a record
  kBeyondFile,   ///< the length word leads beyond the end of the file
  kShortWord,    ///< the file ends within a length word
  kZeroWord,     ///< the length word is 0, which ends the log for every reader, but a complete record or a seal follows
};
const char* to_string(FrameVerdict verdict);

/// A frame as it is in the file, valid or not. It borrows from its walker until the next call.
struct FoundFrame {
  std::uint64_t offset = 0;
  std::uint64_t word = 0;
  wal::LengthWord length;
  FrameVerdict verdict = FrameVerdict::kOk;
  /// It is broken as the end of the last segment is after a crash.
  bool torn = false;
  /// It is after a zero length word or a torn frame. For etcd, it does not exist.
  bool behind_end = false;
  /// The frame is broken, but its record is valid. Only its length word is damaged, or only the previous checksum,
  /// which this record's checksum continues.
  bool record_intact = false;
  /// There is no frame here. The padding in the previous length word is damaged and leads here; the next frame is
  /// elsewhere.
  bool phantom = false;
  wal::Record record;
  std::uint32_t computed_crc = 0;

  bool broken() const { return verdict != FrameVerdict::kOk && verdict != FrameVerdict::kUnchecked; }
  bool has_record() const { return !phantom && (!broken() || verdict == FrameVerdict::kCrcMismatch || record_intact); }
};

struct SegmentEnd {
  /// The end of the last frame before the first zero length word, broken frame or end of file.
  std::uint64_t offset = 0;
  std::uint64_t file_size = 0;
  bool zero_word = false;
  /// The first byte after a zero length word that is not zero.
  std::optional<std::uint64_t> data_behind;
  /// Set if no crash explains that the frames end at `offset`.
  std::optional<wal::Damage> damage;
};

/// Walks through the frames of segments in any state. It does what LogReader does, but continues after damage.
///
/// A broken frame does not affect its neighbours, because each checksum is compared with both the stored and the
/// computed checksum before it. Where a length word is not plausible, the lengths within the record are tried. If those
/// are wrong too, the walker searches for the next position that looks like a frame.
///
/// The work is at most a small multiple of the file's size, whatever the file contains. The only errors are those of
/// reading. One owner.
///
///     walker.open(source, true);
///     for (FoundFrame frame; walker.next(frame).value();) …
class FrameWalker {
 public:
  /// Continues in another segment. Only in the last segment can a crash explain a torn frame.
  base::Result<> open(SegmentSource& source, bool last_segment);

  /// Returns false at the end of the segment, which end() describes.
  base::Result<bool> next(FoundFrame& frame);
  const SegmentEnd& end() const { return end_; }

  /// Sets a hook for a log that is being written. It is called before something is reported that a write in progress
  /// could explain. If it returns true, it has waited a moment, and the position is read again.
  void set_settle(std::function<bool()> settle) { settle_ = std::move(settle); }
  /// With `following`, the end of the file is only the end for now. Nothing after it is searched, and look_again()
  /// continues from there.
  void set_following(bool following) { following_ = following; }
  base::Result<> look_again();

  /// A position between two frames. After open() of the same segment and resume(), next() finds the same frames again.
  struct Bookmark;
  Bookmark bookmark() const;
  void resume(const Bookmark& bookmark);

 private:
  struct Head;
  /// The checksums that the next record may continue. The first is the one that etcd continues. There are others only
  /// after damage: all values that would be right if either the data or the stored checksum of a broken record were
  /// right.
  struct ChainStates {
    std::array<std::uint32_t, 8> values{};
    std::size_t count = 1;
    /// Whether the previous record was verified. If it was, a checksum that does not continue it is wrong.
    bool sure = true;

    void set(std::uint32_t value, bool checked) {
      values[0] = value;
      count = 1;
      sure = checked;
    }
    void add(std::uint32_t value) {
      if (count < values.size()) values[count++] = value;
    }
    void forget() {
      count = 0;
      sure = false;
    }
    /// Finds the value that `data` turns into `crc`. Returns its index, or `count` if there is none.
    std::size_t find(base::BytesView data, std::uint32_t crc) const;
  };
  struct Position {
    std::uint64_t offset = 0;
    bool done = false;
    bool ended = false;  ///< a reader that follows etcd's rules would have stopped
    bool torn = false;
    std::uint64_t synced_to = 0;  ///< as SegmentEnd::damage says
    ChainStates states;
    // The end of the previous frame according to the lengths within its record. 0 if that agrees with `offset`.
    std::uint64_t expected = 0;
  };

  base::Result<bool> find_next(FoundFrame& frame);
  base::Result<std::optional<Head>> read_head(std::uint64_t offset);
  base::Result<bool> looks_like_frame(std::uint64_t offset);
  base::Result<bool> begins_here(std::uint64_t offset);
  base::Result<std::uint64_t> find_frame(std::uint64_t from);
  base::Result<std::optional<std::uint64_t>> find_data(std::uint64_t from);
  base::Result<bool> read_intact(std::uint64_t offset, FoundFrame& frame);
  base::Result<> step_over(FoundFrame& frame);
  /// Returns whether it has waited, so that the position should be read again.
  bool wait_for_writer(std::uint64_t offset);
  base::Result<> end_here();
  void check(FoundFrame& frame);
  void check_crc_record(FoundFrame& frame);

  wal::Window<SegmentSource> window_;
  SegmentSource* source_ = nullptr;
  bool last_segment_ = false;
  bool following_ = false;
  std::function<bool()> settle_;
  Position at_;
  /// Something was broken, in this segment or a previous one. From then on, all checksums that may be right are tried.
  bool damaged_ = false;
  SegmentEnd end_;
  std::uint64_t settled_at_ = ~std::uint64_t{0};
  int settled_times_ = 0;
  /// The end that was read once more after wal::find_damage() had objected to it.
  std::optional<std::uint64_t> reread_at_;
  /// The number of bytes that may still be read without finding a record.
  std::uint64_t patience_ = 0;
};

struct FrameWalker::Bookmark {
  Position at;
  std::uint64_t patience = 0;
  bool damaged = false;
  bool zero_word = false;
};

}  // namespace etcdpp::inspect::log
