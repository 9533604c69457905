#pragma once

#include <cstddef>
#include <cstdint>

#include <etcdpp/base/bytes.h>

namespace etcdpp::base {

/// Protobuf's numbers: seven bits in each byte, the lowest first. The top bit says that another byte follows.
inline constexpr std::size_t kMaxVarintSize = 10;

constexpr std::size_t varint_size(std::uint64_t value) {
  return static_cast<std::size_t>((63 - __builtin_clzll(value | 1)) * 9 + 73) / 64;
}

/// Writes at most kMaxVarintSize bytes, and returns the position after them.
inline char* put_varint(char* out, std::uint64_t value) {
  while (value >= 0x80) {
    *out++ = static_cast<char>(value | 0x80);
    value >>= 7;
  }
  *out++ = static_cast<char>(value);
  return out;
}

inline void append_varint(std::uint64_t value, Bytes& out) {
  char buffer[kMaxVarintSize];
  out.append(buffer, static_cast<std::size_t>(put_varint(buffer, value) - buffer));
}

/// The tenth byte has room for more than 64 bits. Go's protobuf refuses them, and the generated code that reads etcd's
/// rows drops them.
enum class ExcessBits : bool { kRefused, kDropped };

/// Reads the number at the beginning of `in`, and removes it. If there is none, the result is false and `in` stays.
inline bool take_varint(BytesView& in, std::uint64_t& value, ExcessBits excess = ExcessBits::kRefused) {
  // Tags, the lengths of keys and most versions have one byte.
  if (!in.empty() && static_cast<unsigned char>(in[0]) < 0x80) [[likely]] {
    value = static_cast<unsigned char>(in[0]);
    in.remove_prefix(1);
    return true;
  }
  std::uint64_t result = 0;
  for (std::size_t i = 0; i < in.size() && i < kMaxVarintSize; ++i) {
    const auto byte = static_cast<unsigned char>(in[i]);
    if (i == kMaxVarintSize - 1 && byte > 1 && excess == ExcessBits::kRefused) return false;
    result |= static_cast<std::uint64_t>(byte & 0x7f) << (7 * i);
    if (byte < 0x80) {
      value = result;
      in.remove_prefix(i + 1);
      return true;
    }
  }
  return false;
}

}  // namespace etcdpp::base
