#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/bolt/reader.h>

namespace etcdpp::bolt {

// The numbers of the file format (docs/formats/bbolt.md).
inline constexpr std::size_t kPageHead = 16;
inline constexpr std::size_t kElementSize = 16;
inline constexpr std::size_t kBucketHead = 16;
inline constexpr std::size_t kMetaBody = 64;

inline constexpr std::uint16_t kBranchPage = 0x01;
inline constexpr std::uint16_t kLeafPage = 0x02;
inline constexpr std::uint16_t kMetaPage = 0x04;
inline constexpr std::uint16_t kFreeListPage = 0x10;
inline constexpr std::uint32_t kBucketElement = 0x01;

inline constexpr std::uint32_t kMagic = 0xED0CDAED;
inline constexpr std::uint32_t kVersion = 2;
inline constexpr std::uint64_t kNoFreeList = ~std::uint64_t{0};
/// A free list with this count has its real count in the first element.
inline constexpr std::uint16_t kLongFreeList = 0xFFFF;

inline constexpr std::uint64_t kSmallestPage = 512;
inline constexpr std::uint64_t kLargestPage = 16u << 20;
/// A deeper tree would need more pages than a file can have, even with only two children per page.
inline constexpr std::size_t kDeepestTree = 64;

template <typename T>
T load(const char* at) {
  T v;
  std::memcpy(&v, at, sizeof v);
  return v;
}
template <typename T>
void store(char* at, T v) {
  std::memcpy(at, &v, sizeof v);
}

/// FNV-1a with 64 bits.
inline std::uint64_t checksum(base::BytesView bytes) {
  std::uint64_t h = 0xcbf29ce484222325;
  for (const char c : bytes) h = (h ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return h;
}

/// Decodes the 64 bytes after the header of a meta page, and checks the page size as well. Returns nothing if they are
/// not valid.
std::optional<Meta> decode_meta(base::BytesView body);
/// The page size in a damaged meta page, if it is a possible one.
std::optional<std::uint64_t> claimed_page_size(base::BytesView body);

}  // namespace etcdpp::bolt
