#include <etcdpp/usage/ranges.h>

#include <algorithm>
#include <cstdint>

#include <etcdpp/base/key_prefix.h>
#include <etcdpp/base/varint.h>

namespace etcdpp::usage {
namespace {

/// The numbers of the fields in etcd's messages.
constexpr unsigned kKeyField = 1, kRangeEndField = 2, kLimitField = 3, kCountOnlyField = 9;
constexpr unsigned kSuccessField = 2, kRequestRangeField = 1, kKeyValueField = 2;

struct PartialField {
  base::BytesView bytes{};
  bool whole = false;
  std::uint64_t varint = 0;
};

/// The first field with this number. Unlike proto::WireReader, this returns one that is cut off.
PartialField find_field(base::BytesView rest, unsigned number) {
  constexpr unsigned kVarintType = 0, kBytesType = 2;
  for (std::uint64_t tag = 0, value = 0; base::take_varint(rest, tag) && base::take_varint(rest, value);) {
    if (tag == (number << 3 | kVarintType)) return {.varint = value};
    if ((tag & 7) == kVarintType) continue;
    if ((tag & 7) != kBytesType) break;
    const base::BytesView bytes = rest.substr(0, value);
    if (tag >> 3 == number) return {bytes, bytes.size() == value};
    rest.remove_prefix(bytes.size());
  }
  return {};
}

/// The bytes with which both begin.
base::BytesView common_start(base::BytesView a, base::BytesView b) {
  return a.substr(0, static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin()));
}

}  // namespace

base::BytesView prefix_of_range(base::BytesView key, base::BytesView range_end) {
  if (range_end.empty()) return base::key_prefix(key);
  key = key.substr(0, base::kMaxKeyPrefixBytes);
  const std::size_t common = common_start(key, range_end).size();
  // Clients ask for a prefix by incrementing its last byte.
  const bool ends_a_prefix =
      common + 1 == range_end.size() && common < key.size() &&
      static_cast<unsigned char>(key[common]) + 1 == static_cast<unsigned char>(range_end[common]);
  return ends_a_prefix ? key.substr(0, common + 1) : base::key_prefix(key.substr(0, common));
}

base::BytesView prefix_of_range_request(base::BytesView message) {
  const base::BytesView key = find_field(message, kKeyField).bytes;
  const PartialField end = find_field(message, kRangeEndField);
  // An end that is cut off before it differs from the key says nothing.
  return prefix_of_range(key, !end.whole && key.starts_with(end.bytes) ? base::BytesView() : end.bytes);
}

std::int64_t keys_returned(base::BytesView message, std::int64_t count) {
  if (find_field(message, kCountOnlyField).varint != 0) return 0;
  const auto limit = static_cast<std::int64_t>(find_field(message, kLimitField).varint);
  return limit > 0 ? std::min(count, limit) : count;
}

std::optional<base::BytesView> prefix_of_txn_read(base::BytesView message) {
  const base::BytesView range = find_field(find_field(message, kSuccessField).bytes, kRequestRangeField).bytes;
  if (range.empty()) return std::nullopt;
  return prefix_of_range_request(range);
}

base::BytesView prefix_of_event(base::BytesView message) {
  return base::key_prefix(find_field(find_field(message, kKeyValueField).bytes, kKeyField).bytes);
}

}  // namespace etcdpp::usage
