#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/record.h>

namespace etcdpp::wal {

/// A seal says that everything before it in its segment was durable when the seal was written. It is the data of a crc
/// record, which etcd ignores (docs/formats/wal.md).
///
/// A crash can tear only what follows the last seal. A log that seems to end before a seal is therefore damaged.
struct Seal {
  /// A random number of the segment, which also begins with a seal. Clients do not know it, so no value can imitate a
  /// seal.
  std::uint64_t secret = 0;
  /// The low 32 bits of the segment's sequence number and of the frame's position. A copy elsewhere is no seal.
  std::uint32_t sequence = 0;
  std::uint32_t offset = 0;
  friend bool operator==(const Seal&, const Seal&) = default;
};

inline constexpr std::size_t kSealSize = 20;

base::Bytes encode_seal(const Seal& seal);
/// The seal in the record of the frame at `offset`, if it has one. A crc record with other data has none.
std::optional<Seal> seal_in(const Record& record, std::uint64_t offset);

/// The bytes of a segment, from any type that reads like a base::File. The source must outlive this.
struct SegmentBytes {
  template <typename Source>
  static SegmentBytes of(Source& source, std::uint64_t size) {
    return {size, std::bind_front(&Source::read_at, &source), std::bind_front(&Source::next_data, &source)};
  }

  std::uint64_t size = 0;
  std::function<base::Result<std::size_t>(std::uint64_t offset, char* out, std::size_t length)> read_at;
  std::function<base::Result<std::uint64_t>(std::uint64_t offset)> next_data;
};

/// Proves that a segment once had valid frames beyond the position where they now end.
struct Damage {
  /// The bytes before this position were synced.
  std::uint64_t synced_to = 0;
  /// The proof, as a clause for a message.
  std::string proof;
};

/// Decides whether a crash can explain that the valid frames of a segment end at `end`, and returns nothing if it can.
/// A member that starts and all tools that judge a log call this, wherever etcd's rules would let the log end.
///
/// No crash explains a seal after `end`, or data in a segment that has lost its first frame, which was synced before
/// the segment got its name. Damage that no intact seal follows cannot be told from a crash.
///
/// If a member may be writing the segment, it may have added frames and a seal since the caller has read `end`. The
/// caller must then read that position once more before it believes the result.
///
/// It reads what follows `end` once, and skips holes. Errors: those of reading.
base::Result<std::optional<Damage>> find_damage(const SegmentBytes& segment, std::uint64_t end);

}  // namespace etcdpp::wal
