#include "lost_ranges.h"

#include <iterator>
#include <utility>

namespace etcdpp::inspect::database {

void LostRanges::add(base::BytesView tree, base::BytesView first, std::optional<base::Bytes> end) {
  if (tree.empty()) {
    everything_ = true;
    return;
  }
  const bool continues_one = covers(tree, first);
  Ranges& ranges = trees_[base::Bytes(tree)];
  if (end && *end <= first) return;
  auto next = ranges.upper_bound(first);
  base::Bytes begin(first);
  if (continues_one && next != ranges.begin()) begin = (--next)->first;
  for (; next != ranges.end() && (!end || next->first < *end); next = ranges.erase(next)) {
    const std::optional<base::Bytes>& other_end = next->second;
    if (end && (!other_end || *other_end > *end)) end = other_end;
  }
  ranges.emplace(std::move(begin), std::move(end));
}

bool LostRanges::covers(base::BytesView tree, base::BytesView key) const {
  if (everything_) return true;
  const auto ranges = trees_.find(tree);
  if (ranges == trees_.end()) return false;
  const auto next = ranges->second.upper_bound(key);
  if (next == ranges->second.begin()) return false;
  const std::optional<base::Bytes>& end = std::prev(next)->second;
  return !end || key < *end;
}

}  // namespace etcdpp::inspect::database
