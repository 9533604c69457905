#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <utility>

#include <etcdpp/base/bytes.h>

namespace etcdpp::recovery {

/// A set of half-open ranges of row positions. A position is the key of a row in its tree (backend::place_in_tree).
class RowRanges {
 public:
  /// It is above the position of every valid row.
  static constexpr base::BytesView kEnd = "\xff";

  void add(base::BytesView first, base::BytesView end = kEnd) {
    if (first >= end) return;
    std::pair<base::Bytes, base::Bytes> joined(first, end);
    for (auto at = first_ending_after(first); at != ranges_.end() && at->first < end; at = ranges_.erase(at)) {
      if (at->first < joined.first) joined.first = at->first;
      if (at->second > joined.second) joined.second = at->second;
    }
    ranges_.insert(std::move(joined));
  }

  void intersect(const RowRanges& other) {
    for (const auto& [first, end] : std::exchange(ranges_, {}))
      for (auto at = other.first_ending_after(first); at != other.end() && at->first < end; ++at)
        ranges_.emplace(std::max(first, at->first), std::min(end, at->second));
  }

  bool contains(base::BytesView position) const {
    const auto at = first_ending_after(position);
    return at != ranges_.end() && at->first <= position;
  }
  bool overlaps(base::BytesView first, base::BytesView end) const {
    const auto at = first_ending_after(first);
    return first < end && at != ranges_.end() && at->first < end;
  }
  bool empty() const { return ranges_.empty(); }

  using Map = std::map<base::Bytes, base::Bytes, std::less<>>;
  Map::const_iterator begin() const { return ranges_.begin(); }
  Map::const_iterator end() const { return ranges_.end(); }

 private:
  Map::const_iterator first_ending_after(base::BytesView position) const {
    const auto next = ranges_.upper_bound(position);
    return next != ranges_.begin() && std::prev(next)->second > position ? std::prev(next) : next;
  }

  Map ranges_;
};

}  // namespace etcdpp::recovery
