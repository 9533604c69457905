#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/bytes.h>

namespace etcdpp::wal {

/// The frames and records in a log segment, as pure functions over bytes (docs/formats/wal.md).
///
///     Frame:  8-byte little-endian length word ‖ record ‖ zero padding to a multiple of 8.
///             The word is the length; if there is padding, its highest byte is 0x80 | padding.
///             A word of 0 means that nothing follows in this file (preallocated space).
///     Record: protobuf {1 type varint, 2 crc varint, 3 data bytes}; type and crc are always present.
///     CRC:    one CRC-32C runs over the data bytes of all records of a log. Each record stores the value after its own data.
///             The data of a crc record is left out: it is a seal (seal.h), or absent.
///
/// The functions accept any bytes as input, and never read outside their argument.

inline constexpr std::size_t kLengthWordSize = 8;
inline constexpr std::size_t kSectorSize = 512;
inline constexpr std::uint64_t kSegmentSize = 64'000'000;
/// The largest record. A length word with a larger number is damaged. etcd limits a record only by the size of the
/// file, but its requests are far smaller.
inline constexpr std::uint64_t kMaxRecordSize = std::uint64_t{1} << 30;

enum class RecordType : std::int64_t { kMetadata = 1, kEntry = 2, kState = 3, kCrc = 4, kSnapshot = 5 };

/// "metadata", "entry", "state", "crc", "snapshot", or "type N" for any other number.
std::string record_type_name(std::int64_t type);

/// The contents of a length word.
struct LengthWord {
  std::uint64_t length = 0;
  unsigned padding = 0;
};
LengthWord decode_length_word(std::uint64_t word);
std::uint64_t encode_length_word(std::uint64_t record_length);

/// A decoded record. `data` points into the bytes from which it was decoded.
struct Record {
  std::int64_t type = 0;
  std::uint32_t crc = 0;
  base::BytesView data;
};

/// Returns nothing if the bytes are not a protobuf message. Unknown fields are skipped, and absent ones are 0.
std::optional<Record> decode_record(base::BytesView bytes);

/// The size of the whole frame for `data_size` bytes of data and this checksum, with length word and padding.
std::size_t frame_size(RecordType type, std::uint32_t crc, std::size_t data_size);

/// Whether a crash can have torn this record. The record is split at the 512-byte boundaries of the *file*, and counts
/// as torn if one of the pieces contains only zeros. `body_offset` is the position of the record in the file. Only the
/// last segment can have a torn record.
bool is_torn(std::uint64_t body_offset, base::BytesView body);

}  // namespace etcdpp::wal
