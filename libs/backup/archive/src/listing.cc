#include <etcdpp/archive/listing.h>

#include <algorithm>

namespace etcdpp::archive {

void Listing::add(const Item& item, std::optional<std::int64_t> stored_at) {
  all.add(item);
  by_key.try_emplace(key_of(item), timeline).first->second.add(item);
  if (!item.is_chunk()) snapshots.push_back({item, stored_at});
  ++objects;
  min_index = std::min(min_index, item.end.index);
  store_time = std::max(store_time, stored_at.value_or(0));
}

Coverage Listing::coverage_for(KeyId key) const {
  const auto found = by_key.find(key);
  return found != by_key.end() ? found->second : Coverage(timeline);
}

}  // namespace etcdpp::archive
