#include "logged_keys.h"

#include <algorithm>

#include <etcdpp/base/crc32c.h>

#include "log/entries/request_parts.h"

namespace etcdpp::inspect::log {

namespace {

constexpr std::size_t kLeafSlots = 128;
// A leaf grows by this many slots, because doubling would leave a third of the memory unused.
constexpr std::size_t kLeafGrowth = 16;

std::uint16_t tag_of(base::BytesView key) {
  return static_cast<std::uint16_t>(base::crc32c(0, key));
}

}  // namespace

LoggedKeys::Slot* LoggedKeys::find(base::BytesView key) {
  const std::uint16_t tag = tag_of(key);
  for (Slot& slot : leaf_of(key)->second)
    if (slot.tag == tag && slot.key_size == key.size() && key_of(slot) == key) return &slot;
  return nullptr;
}

LoggedKeys::Leaf::iterator LoggedKeys::lower_bound(Leaf& leaf, base::BytesView key) {
  return std::ranges::partition_point(leaf, [&](const Slot& slot) { return key_of(slot) < key; });
}

void LoggedKeys::split(Leaf& leaf) {
  const auto middle = leaf.begin() + kLeafSlots / 2;
  const std::string below(key_of(*std::prev(middle)));
  const base::BytesView above = key_of(*middle);
  if (!log_.status()) return;
  const auto shared = static_cast<std::size_t>(std::ranges::mismatch(above, below).in1 - above.begin());
  leaves_.try_emplace(std::string(above.substr(0, shared + 1)), middle, leaf.end());
  leaf = Leaf(leaf.begin(), middle);
}

LoggedKeys::Slot& LoggedKeys::add(base::BytesView key) {
  if (Leaf& full = leaf_of(key)->second; full.size() >= kLeafSlots) split(full);
  Leaf& leaf = leaf_of(key)->second;
  if (leaf.size() == leaf.capacity()) leaf.reserve(leaf.size() + kLeafGrowth);
  Slot& slot = *leaf.emplace(lower_bound(leaf, key));
  slot.key_position = log_.position_of(key);
  slot.tag = tag_of(key);
  slot.key_size = static_cast<std::uint32_t>(key.size());
  return slot;
}

LoggedKeys::Slot& LoggedKeys::put(base::BytesView key, std::uint64_t lease) {
  Slot* const found = find(key);
  Slot& slot = found != nullptr ? *found : add(key);
  if (lease != 0 && lease != slot.lease) {
    std::vector<Place>& places = attached_[lease];
    if (places.size() == places.capacity()) {
      drop_detached(lease, places);
      places.reserve(2 * places.size());
    }
    places.push_back({slot.key_position, slot.key_size});
  }
  slot.lease = lease;
  return slot;
}

void LoggedKeys::erase(base::BytesView key) {
  const Slot* const slot = find(key);
  if (slot == nullptr) return;
  const auto at = leaf_of(key);
  Leaf& leaf = at->second;
  leaf.erase(leaf.begin() + (slot - leaf.data()));
  if (leaf.capacity() > leaf.size() + 2 * kLeafGrowth) leaf.shrink_to_fit();
  if (leaf.empty() && !at->first.empty()) leaves_.erase(at);
}

std::vector<base::Bytes> LoggedKeys::keys_in(base::BytesView key, base::BytesView end, std::size_t max) {
  std::vector<base::Bytes> names;
  const auto first = leaf_of(key);
  for (auto at = first; at != leaves_.end(); ++at) {
    Leaf& leaf = at->second;
    for (auto slot = at == first ? lower_bound(leaf, key) : leaf.begin(); slot != leaf.end(); ++slot) {
      const base::BytesView name = key_of(*slot);
      if (names.size() == max || !Range{key, end}.includes(name)) return names;
      names.emplace_back(name);
    }
  }
  return names;
}

void LoggedKeys::drop_detached(std::uint64_t lease, std::vector<Place>& places) {
  std::ranges::sort(places);
  places.erase(std::ranges::unique(places).begin(), places.end());
  std::erase_if(places, [&](const Place& place) {
    const Slot* const slot = find(base::Bytes(log_.bytes_at(place.position, place.size)));
    return slot == nullptr || slot->lease != lease || slot->key_position != place.position;
  });
}

std::vector<base::Bytes> LoggedKeys::keys_of(std::uint64_t lease) {
  std::vector<base::Bytes> names;
  const auto found = attached_.find(lease);
  if (found == attached_.end()) return names;
  drop_detached(lease, found->second);
  for (const Place& place : found->second) names.emplace_back(log_.bytes_at(place.position, place.size));
  std::ranges::sort(names);
  return names;
}

}  // namespace etcdpp::inspect::log
