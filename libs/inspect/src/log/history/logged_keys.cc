#include "logged_keys.h"

#include <algorithm>

#include <etcdpp/base/crc32c.h>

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

template <typename Visit>
void LoggedKeys::each_part(base::BytesView key, base::BytesView end, const Visit& visit) {
  const bool endless = end == base::BytesView("\0", 1);
  if (!end.empty() && !endless && end <= key) return;
  const auto last = endless ? std::prev(leaves_.end()) : leaf_of(end.empty() ? key : end);
  auto at = leaf_of(key);
  for (bool first = true, more = true; more; first = false) {
    Leaf& leaf = at->second;
    auto from = leaf.begin();
    auto to = leaf.end();
    if (end.empty()) {
      const Slot* slot = find(key);
      if (slot == nullptr) return;
      from += slot - leaf.data();
      to = std::next(from);
    } else {
      if (first) from = lower_bound(leaf, key);
      if (at == last && !endless) to = std::max(from, lower_bound(leaf, end));
    }
    more = visit(leaf, from, to) && at != last;
    at = leaf.empty() && !at->first.empty() ? leaves_.erase(at) : std::next(at);
  }
}

void LoggedKeys::each(base::BytesView key, base::BytesView end, const std::function<bool(const Slot&)>& visit) {
  each_part(key, end, [&](Leaf&, Leaf::iterator from, Leaf::iterator to) { return std::all_of(from, to, visit); });
}

void LoggedKeys::erase(base::BytesView key, base::BytesView end) {
  each_part(key, end, [](Leaf& leaf, Leaf::iterator from, Leaf::iterator to) {
    leaf.erase(from, to);
    if (leaf.capacity() > leaf.size() + 2 * kLeafGrowth) leaf.shrink_to_fit();
    return true;
  });
}

}  // namespace etcdpp::inspect::log
