#pragma once

#include <algorithm>
#include <cstddef>

#include <etcdpp/base/bytes.h>
#include <etcdpp/inspect/database/key_catalog.h>

#include "readable.h"

namespace etcdpp::console {

/// What is directly below a prefix in the tree of keys: one key, or a folder with all keys up to the next slash.
struct Branch {
  /// The key, or the prefix of the folder. A folder that has only one folder in it is joined with that one.
  base::BytesView name;
  bool is_folder = false;
  /// The positions of its keys in the catalog.
  std::size_t first = 0;
  std::size_t end = 0;
};

/// Visits the branches below a prefix in the order of their names. The time grows with the keys that have the prefix.
template <typename Visitor>
void for_each_branch(const inspect::database::KeyCatalog& catalog, base::BytesView prefix, const Visitor& visit) {
  const auto [begin, stop] = catalog.with_prefix(prefix);
  for (std::size_t first = begin, end = begin + 1; first < stop; first = end++) {
    const base::BytesView key = catalog.key(first).name;
    const base::BytesView head = key.substr(0, kLongestName);
    const std::size_t slash = head.find('/', prefix.size());
    if (slash == base::BytesView::npos) {
      visit(Branch{key, false, first, end});
      continue;
    }
    while (end < stop && catalog.key(end).name.starts_with(head.substr(0, slash + 1))) ++end;
    const base::BytesView common(head.begin(), std::ranges::mismatch(head, catalog.key(end - 1).name).in1);
    visit(Branch{common.substr(0, common.rfind('/') + 1), true, first, end});
  }
}

}  // namespace etcdpp::console
