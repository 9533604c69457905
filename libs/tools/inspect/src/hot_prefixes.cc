#include <etcdpp/inspect/hot_prefixes.h>

#include <algorithm>

#include <etcdpp/base/key_prefix.h>

namespace etcdpp::inspect {

base::BytesView HotPrefixes::prefix_of(base::BytesView key) { return base::key_prefix(key); }

void HotPrefixes::add(base::BytesView key, std::uint64_t bytes) {
  const base::BytesView prefix = prefix_of(key);
  auto found = counters_.find(prefix);
  if (found == counters_.end()) {
    if (counters_.size() < kMost) {
      found = counters_.emplace(prefix, Counter{}).first;
      // Its rank is the lowest, and that of all others at least 1. So it belongs to the front, and moves there from the end.
      rarest_first_.push_back(&*found);
      std::size_t place = rarest_first_.size() - 1;
      for (; place != 0; place = (place - 1) / 2) {
        rarest_first_[place] = rarest_first_[(place - 1) / 2];
        rarest_first_[place]->second.place = place;
      }
      rarest_first_[0] = &*found;
      found->second.place = 0;
    } else {
      auto node = counters_.extract(counters_.find(rarest_first_.front()->first));
      node.key() = std::string(prefix);
      node.mapped() = Counter{.heat = {}, .inherited = node.mapped().rank(), .place = 0};
      found = counters_.insert(std::move(node)).position;
      rarest_first_.front() = &*found;
    }
  }
  ++found->second.heat.writes;
  found->second.heat.bytes += bytes;
  sink(*found);
}

void HotPrefixes::sink(Counters::value_type& counter) {
  std::size_t place = counter.second.place;
  for (;;) {
    std::size_t next = 2 * place + 1;
    if (next >= rarest_first_.size()) break;
    if (next + 1 < rarest_first_.size() && rarest_first_[next + 1]->second.rank() < rarest_first_[next]->second.rank()) ++next;
    if (rarest_first_[next]->second.rank() >= counter.second.rank()) break;
    rarest_first_[place] = rarest_first_[next];
    rarest_first_[place]->second.place = place;
    place = next;
  }
  rarest_first_[place] = &counter;
  counter.second.place = place;
}

std::vector<std::pair<std::string, HotPrefixes::Heat>> HotPrefixes::hottest(std::size_t count) const {
  std::vector<std::pair<std::string, Heat>> all;
  all.reserve(counters_.size());
  for (const auto& [prefix, counter] : counters_) all.emplace_back(prefix, counter.heat);
  std::ranges::sort(all, [](const auto& a, const auto& b) { return a.second.writes != b.second.writes ? a.second.writes > b.second.writes : a.first < b.first; });
  if (all.size() > count) all.resize(count);
  return all;
}

}  // namespace etcdpp::inspect
