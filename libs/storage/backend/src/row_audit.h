#pragma once

#include <lmdb.h>

#include <cstdint>
#include <functional>
#include <map>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

class Environment;

// These functions compare the checksums of the rows with `row_sum` (row_sum.h) in a database that is in use.

/// Fails with kCorrupt unless `key_tree_sum` and the checksums of the small buckets add up to `row_sum`.
base::Result<> check_row_sum(const Environment& environment, MDB_txn* transaction, std::uint64_t key_tree_sum);

struct RowAudit {
  /// The stored rows of the tree `key` whose checksum has changed, instead of their value. The number is the original
  /// checksum minus the stored one.
  std::map<base::Bytes, std::uint64_t> changed_checksums;
  bool has_corrupt_small_rows = false;
};

/// Reads all rows, and finds out with which checksums the corrupt ones were written. A corrupt row does not show
/// whether its value or its checksum has changed, but `row_sum` does.
///
/// Errors: kCorrupt if a page is corrupt, or if the corrupt rows do not explain `row_sum`. kCancelled if `proceed`,
/// which is asked for each leaf, returns false.
base::Result<RowAudit> audit_rows(const Environment& environment, MDB_txn* transaction,
                                  const std::function<bool()>& proceed);

}  // namespace etcdpp::backend
