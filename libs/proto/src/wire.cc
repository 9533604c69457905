#include <etcdpp/proto/wire.h>

#include <vector>

namespace etcdpp::proto {

namespace {
// Go's limits. Within a group, whose fields are skipped, Go accepts larger field numbers than in a message.
constexpr std::size_t kMaxGroupDepth = 10'001;
constexpr std::uint32_t kMaxFieldNumber = (1u << 29) - 1;
constexpr std::uint32_t kMaxFieldNumberInGroup = (1u << 31) - 1;
}  // namespace

bool WireReader::read_varint(std::uint64_t& value) {
  base::BytesView rest(at_, static_cast<std::size_t>(end_ - at_));
  if (!base::take_varint(rest, value)) return false;
  at_ = rest.data();
  return true;
}

bool WireReader::read_tag(std::uint32_t& number, WireType& type, std::uint32_t largest_number) {
  std::uint64_t tag = 0;
  if (!read_varint(tag)) return false;
  const std::uint64_t n = tag >> 3;
  if (n < 1 || n > largest_number || (tag & 7) > 5) return false;
  number = static_cast<std::uint32_t>(n);
  type = static_cast<WireType>(tag & 7);
  return true;
}

bool WireReader::read_value(WireType type) {
  const auto left = static_cast<std::uint64_t>(end_ - at_);
  switch (type) {
    case WireType::kVarint: return read_varint(value_);
    case WireType::kFixed64:
      if (left < 8) return false;
      at_ += 8;
      return true;
    case WireType::kFixed32:
      if (left < 4) return false;
      at_ += 4;
      return true;
    case WireType::kBytes: {
      std::uint64_t length = 0;
      if (!read_varint(length) || length > static_cast<std::uint64_t>(end_ - at_)) return false;
      bytes_ = {at_, static_cast<std::size_t>(length)};
      at_ += length;
      return true;
    }
    case WireType::kStartGroup:
    case WireType::kEndGroup: break;
  }
  return false;
}

bool WireReader::skip_group(std::uint32_t number) {
  std::vector<std::uint32_t> open{number};
  while (!open.empty()) {
    std::uint32_t n = 0;
    WireType type{};
    if (!read_tag(n, type, kMaxFieldNumberInGroup)) return false;
    if (type == WireType::kStartGroup) {
      if (open.size() == kMaxGroupDepth) return false;
      open.push_back(n);
    } else if (type == WireType::kEndGroup) {
      if (open.back() != n) return false;
      open.pop_back();
    } else if (!read_value(type)) {
      return false;
    }
  }
  return true;
}

bool WireReader::next_or_group() {
  if (at_ >= end_) return false;
  begin_ = at_;
  if (!read_tag(number_, type_, kMaxFieldNumber)) return fail();
  behind_tag_ = at_;
  if (!(is_group() ? skip_group(number_) : read_value(type_))) return fail();
  return true;
}

}  // namespace etcdpp::proto
