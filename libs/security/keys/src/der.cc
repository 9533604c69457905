#include <etcdpp/keys/der.h>

#include <cstddef>

namespace etcdpp::keys {
namespace {

constexpr unsigned kHighBit = 0x80;
/// These low bits announce a tag of several bytes.
constexpr unsigned kLongTag = 0x1f;
constexpr std::size_t kMaxLengthBytes = 4;

/// Zero beyond the end.
unsigned byte_at(std::string_view bytes, std::size_t at) {
  return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0;
}

}  // namespace

DerElement DerReader::any() {
  require(rest_.size() >= 2 && (byte_at(rest_, 0) & kLongTag) != kLongTag);
  std::size_t head = 2;
  std::uint64_t size = byte_at(rest_, 1);
  if (size >= kHighBit) {
    head += size - kHighBit;
    require(head <= 2 + kMaxLengthBytes && byte_at(rest_, 2) != 0);
    size = 0;
    for (std::size_t at = 2; at < head; ++at) size = size << 8 | byte_at(rest_, at);
    require(size >= kHighBit);
  }
  require(head <= rest_.size() && size <= rest_.size() - head);
  if (!*sound_) return {};
  const DerElement found{static_cast<Tag>(rest_[0]), rest_.substr(head, size), rest_.substr(0, head + size)};
  rest_.remove_prefix(found.encoded.size());
  return found;
}

DerElement DerReader::element(Tag tag) {
  require(is_at(tag));
  return any();
}

bool DerReader::boolean() {
  const std::string_view value = content(Tag::kBoolean);
  require(value.size() == 1 && (value[0] == '\0' || value[0] == '\xff'));
  return value == "\xff";
}

std::string_view DerReader::big_integer(Tag tag) {
  const std::string_view value = content(tag);
  const unsigned only_sign = byte_at(value, 1) >= kHighBit ? 0xff : 0;
  require(value.size() == 1 || (value.size() > 1 && byte_at(value, 0) != only_sign));
  return *sound_ ? value : std::string_view();
}

std::int64_t DerReader::integer(Tag tag) {
  const std::string_view bytes = big_integer(tag);
  require(bytes.size() <= sizeof(std::int64_t));
  std::uint64_t value = byte_at(bytes, 0) >= kHighBit ? ~std::uint64_t{0} : 0;
  for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
  return *sound_ ? static_cast<std::int64_t>(value) : 0;
}

std::string_view DerReader::bits() {
  const std::string_view value = content(Tag::kBitString);
  const unsigned unused = byte_at(value, 0);
  require(!value.empty() && unused < 8 &&
          (unused == 0 || (value.size() > 1 && byte_at(value, value.size() - 1) % (1u << unused) == 0)));
  return *sound_ ? value.substr(1) : std::string_view();
}

std::string_view DerReader::long_object_id() {
  const std::string_view value = content(Tag::kObjectId);
  bool begins_number = true;
  for (const char byte : value) {
    require(!begins_number || byte != '\x80');
    begins_number = static_cast<unsigned char>(byte) < kHighBit;
  }
  require(!value.empty() && begins_number);
  return *sound_ ? value : std::string_view();
}

std::string_view DerReader::object_id() {
  const std::string_view value = long_object_id();
  std::uint64_t number = 0;
  for (const char byte : value) {
    number = number << 7 | static_cast<unsigned char>(byte) % kHighBit;
    require(number >> 31 == 0);
    if (static_cast<unsigned char>(byte) < kHighBit) number = 0;
  }
  return *sound_ ? value : std::string_view();
}

std::string der_element(Tag tag, std::string_view content) {
  std::string encoded(1, static_cast<char>(tag));
  if (content.size() < kHighBit) return (encoded + static_cast<char>(content.size())).append(content);
  std::string length;
  for (std::size_t size = content.size(); size != 0; size >>= 8) length.insert(0, 1, static_cast<char>(size & 0xff));
  return (encoded + static_cast<char>(kHighBit + length.size())).append(length).append(content);
}

}  // namespace etcdpp::keys
