#pragma once

#include <cstdint>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/inspect/database/key_catalog.h>

namespace etcdpp::console {

/// Several deletions in a row, after which no key with a prefix was left.
struct DeletedPrefix {
  /// It borrows from the catalog, and is not empty.
  base::BytesView prefix;
  /// The revisions of the first and of the last deletion.
  std::int64_t first = 0;
  std::int64_t last = 0;
  /// How many of the keys are still deleted. They are at least two.
  std::uint64_t keys = 0;
};

/// Finds the newest few such prefixes up to a revision, of which the values are not compacted. The catalog has only
/// the keys that begin with `read`, so no prefix is shorter. Of the keys, some must begin with `shown`.
std::vector<DeletedPrefix> find_deleted_prefixes(const inspect::database::KeyCatalog& catalog, std::int64_t revision,
                                                 base::BytesView read, base::BytesView shown);

}  // namespace etcdpp::console
