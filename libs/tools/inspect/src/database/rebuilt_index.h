#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <etcdpp/mvcc/tree_index.h>

#include "key_rows.h"
#include "key_table.h"

namespace etcdpp::inspect::database {

/// The key index of a database, as a member builds it when it starts, with the numbers that belong to it.
struct RebuiltIndex {
  mvcc::TreeIndex index;
  KeyTable table;
  /// All keys in order, deleted ones too. The table owns their bytes.
  std::vector<base::BytesView> keys;
  std::int64_t revision = 1;
  CompactionMarks marks;
};

/// Indexes the keys that `wanted` accepts, or all. Damaged rows are counted in the context and left out.
base::Result<RebuiltIndex> rebuild_index(Context& context, Source& source, const std::function<bool(base::BytesView key)>& wanted = {});

}  // namespace etcdpp::inspect::database
