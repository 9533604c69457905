#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::backend {

// The format of a row in the file (docs/formats/database.md):
//
//     stored = value ‖ row format (1 byte) ‖ CRC-32C (4 bytes, little-endian) of bucket byte ‖ key ‖ value ‖ row format
//
// The rows of the small buckets share one tree, in which their key is bucket byte ‖ key. For a key of more than
// kLongestPlainKey bytes, it is (bucket byte | 0x80) ‖ SHA-256(key), and the value begins with the size of the key (4
// bytes, big-endian) and the key. The last five bytes of a stored row are called its trailer.

/// kHead and kPart belong to a row of the tree `key` that is divided into parts (row_parts.h).
enum class RowFormat : std::uint8_t { kPlain = 1, kLongKey = 2, kHead = 3, kPart = 4 };

inline constexpr std::size_t kTrailerSize = 5;
inline constexpr std::size_t kLongestPlainKey = 480;
/// The quota counts this number of bytes for a row, in addition to its key and value.
inline constexpr std::uint64_t kRowOverhead = 16;
/// In checksums, this byte stands for the tree `own`.
inline constexpr std::uint8_t kOwnTree = 0;
/// The same for the tree `key`.
inline constexpr std::uint8_t kKeyByte = static_cast<std::uint8_t>(Bucket::kKey);

inline std::uint64_t live_size(std::size_t key_size, std::size_t value_size) { return key_size + value_size + kRowOverhead; }

inline std::uint32_t get_be32(const char* in) {
  std::uint32_t v;
  std::memcpy(&v, in, 4);
  return __builtin_bswap32(v);
}
inline void put_be32(char* out, std::uint32_t v) {
  v = __builtin_bswap32(v);
  std::memcpy(out, &v, 4);
}

/// The format in the trailer, without a check of the checksum. Nothing if the row is too short for a trailer.
std::optional<RowFormat> format_of(base::BytesView stored);

/// Writes the trailer of a row after its value.
void put_trailer(char* out, std::uint8_t bucket, base::BytesView key, base::BytesView value, RowFormat format);

/// The part of a stored row before its trailer, if the checksum and the format are right.
std::optional<base::BytesView> verified(std::uint8_t bucket, base::BytesView key, base::BytesView stored, RowFormat format);

/// A row of the tree `small` as it is stored.
struct SmallRow {
  base::Bytes tree_key;
  base::Bytes stored;
};
base::Bytes small_tree_key(Bucket bucket, base::BytesView key);
SmallRow encode_small_row(Bucket bucket, base::BytesView key, base::BytesView value);

/// Bucket, key and value of a stored row of the tree `small`. Nothing if anything in it is wrong.
struct DecodedSmallRow {
  Bucket bucket;
  base::BytesView key;
  base::BytesView value;
};
std::optional<DecodedSmallRow> decode_small_row(base::BytesView tree_key, base::BytesView stored);

/// Each row of the tree `own` contains one number.
namespace own_key {
inline constexpr std::string_view kFormatVersion = "format_version";
inline constexpr std::string_view kClusterId = "cluster_id";
inline constexpr std::string_view kMemberId = "member_id";
inline constexpr std::string_view kLiveBytes = "live_bytes";
inline constexpr std::string_view kRowSum = "row_sum";
inline constexpr std::string_view kStateSum = "state_sum";
}  // namespace own_key
/// Whether a row of one of the three trees has a right format and checksum.
bool row_is_whole(std::string_view tree, base::BytesView key, base::BytesView stored);

base::Bytes encode_own_row(base::BytesView name, std::uint64_t number);
std::optional<std::uint64_t> decode_own_row(base::BytesView name, base::BytesView stored);

}  // namespace etcdpp::backend
