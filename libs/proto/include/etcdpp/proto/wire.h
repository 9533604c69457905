#pragma once

#include <cstddef>
#include <cstdint>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/varint.h>

namespace etcdpp::proto {

/// Reads and writes the protobuf format directly, where speed matters: raft's messages and the records of the log.
/// Reading accepts exactly what Go's protobuf accepts, so that a log is readable here if it is readable in etcd.

using base::append_varint;
using base::kMaxVarintSize;
using base::put_varint;
using base::varint_size;

enum class WireType : std::uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kStartGroup = 3, kEndGroup = 4, kFixed32 = 5 };

/// A field number below 16 has a tag of one byte. All fields of raft's messages and of the log have such numbers.
constexpr char tag_byte(unsigned field, WireType type) { return static_cast<char>(field << 3 | static_cast<unsigned>(type)); }

inline char* put_varint_field(char* out, unsigned field, std::uint64_t value) {
  *out++ = tag_byte(field, WireType::kVarint);
  return put_varint(out, value);
}
/// Writes tag and length. The bytes must follow.
inline char* put_length_field(char* out, unsigned field, std::size_t length) {
  *out++ = tag_byte(field, WireType::kBytes);
  return put_varint(out, length);
}

/// Visits the fields of a message, without recursion and without copying them. It accepts what Go's protobuf accepts:
/// up to 10,001 nested groups, and tags and lengths of up to ten bytes, even if they are longer than necessary.
///
///     WireReader reader(bytes);
///     while (reader.next()) if (reader.number() == 1 && reader.is_varint()) index = reader.varint();
///     if (!reader.ok()) return Errc::kMalformed;
class WireReader {
 public:
  explicit WireReader(base::BytesView bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  /// Moves to the next field, and skips groups. Returns false at the end, or if the bytes are not a message.
  bool next() {
    while (next_or_group())
      if (!is_group()) return true;
    return false;
  }
  /// The same, but a group counts as a field too. The whole group has been checked, but its contents are not
  /// accessible.
  bool next_or_group();
  /// After next() has returned false: whether the whole message was valid.
  bool ok() const { return ok_; }

  std::uint32_t number() const { return number_; }
  WireType type() const { return type_; }
  bool is_varint() const { return type_ == WireType::kVarint; }
  bool is_bytes() const { return type_ == WireType::kBytes; }
  bool is_group() const { return type_ == WireType::kStartGroup; }
  std::uint64_t varint() const { return value_; }
  base::BytesView bytes() const { return bytes_; }

  /// The current field as it was written: its tag, and everything after the tag, which may begin with a length.
  base::BytesView tag_as_written() const { return {begin_, static_cast<std::size_t>(behind_tag_ - begin_)}; }
  base::BytesView value_as_written() const { return {behind_tag_, static_cast<std::size_t>(at_ - behind_tag_)}; }

 private:
  bool read_varint(std::uint64_t& value);
  bool read_tag(std::uint32_t& number, WireType& type, std::uint32_t largest_number);
  bool read_value(WireType type);
  bool skip_group(std::uint32_t number);
  bool fail() {
    ok_ = false;
    at_ = end_;
    return false;
  }

  const char* at_;
  const char* end_;
  const char* begin_ = nullptr;
  const char* behind_tag_ = nullptr;
  bool ok_ = true;
  std::uint32_t number_ = 0;
  WireType type_ = WireType::kVarint;
  std::uint64_t value_ = 0;
  base::BytesView bytes_;
};

}  // namespace etcdpp::proto
