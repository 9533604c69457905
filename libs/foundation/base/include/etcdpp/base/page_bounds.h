#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include <etcdpp/base/bytes.h>

namespace etcdpp::base {

/// The keys that a page of a search tree may contain, according to the separators above it: first ≤ key < end. Without
/// an end, there is no upper limit.
struct PageBounds {
  Bytes first;
  std::optional<Bytes> end;

  bool contains(BytesView key) const { return key >= first && (!end || key < *end); }
};

// These pure functions decide which keys can be trusted when a damaged search tree is salvaged. `range` has the bounds
// of a page, according to the separators (the keys of the branch pages) above it. The caller reads the keys of the page.

/// The key at a position of a page. Empty if it cannot be read.
using KeyAt = std::function<std::optional<BytesView>(std::size_t)>;

/// For a leaf: empty if the keys are in order and within `range`. Otherwise, the range that the keys themselves cover.
std::optional<PageBounds> misplaced_keys(std::size_t count, const KeyAt& key_at, const PageBounds& range);

/// For a branch: which separators can be read, are in order, and are within `range`. The first child also contains keys
/// below its own separator, so that separator has no lower limit.
std::vector<bool> placed_separators(std::size_t count, const KeyAt& key_at, const PageBounds& range);

/// The range of the child after a trusted separator. It ends at the next trusted separator.
PageBounds below_separator(std::size_t i, const std::vector<bool>& placed, const KeyAt& key_at, const PageBounds& range);

}  // namespace etcdpp::base
