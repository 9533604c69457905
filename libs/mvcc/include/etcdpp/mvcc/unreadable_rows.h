#pragma once

#include <cstdint>
#include <functional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/view.h>

namespace etcdpp::mvcc {

/// A change that the key index has, and whose row is corrupt or missing.
struct UnreadableRow {
  base::Bytes key;
  std::int64_t revision = 0;
  /// The lowest revision to which a compaction must go to remove the row. It is 0 for the current value of a key.
  std::int64_t removed_at = 0;
};

/// Reads the rows of all keys, including their history, and calls `found` for each that cannot be read. Only the index
/// knows to which key such a row belongs. Rows that a scheduled compaction removes are left out.
///
/// It works in slices, and calls `proceed` before each. If that returns false, the error is operation_canceled.
/// Threads: any.
base::Result<> find_unreadable_rows(const Views& views, const std::function<bool()>& proceed,
                                    const std::function<void(UnreadableRow)>& found);

}  // namespace etcdpp::mvcc
