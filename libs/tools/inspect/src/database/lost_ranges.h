#pragma once

#include <functional>
#include <map>
#include <optional>

#include <etcdpp/base/bytes.h>

namespace etcdpp::inspect::database {

/// The ranges of keys that the trees of a damaged file have lost.
///
/// Salvage asks about every row outside of the trees. Both these rows and the ranges grow with the damage, so a
/// question takes only logarithmic time. Threads: one.
class LostRanges {
 public:
  /// Adds the keys of `tree` with first ≤ key < end. Without an end, there is no upper limit. An empty `tree` stands
  /// for all keys of all trees. Ranges may overlap.
  void add(base::BytesView tree, base::BytesView first, std::optional<base::Bytes> end);
  bool covers(base::BytesView tree, base::BytesView key) const;
  bool empty() const { return !everything_ && trees_.empty(); }

 private:
  /// The end of each range by its first key. These ranges do not overlap.
  using Ranges = std::map<base::Bytes, std::optional<base::Bytes>, std::less<>>;
  std::map<base::Bytes, Ranges, std::less<>> trees_;
  bool everything_ = false;
};

}  // namespace etcdpp::inspect::database
