#pragma once

#include <cstdint>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/hash_kv.h>
#include <etcdpp/mvcc/key_value.h>

namespace etcdpp::mvcc {

/// Whether HashKV covers a row, in a running member or in a database file. Errors: kBadRow.
///
/// If no key exists at the hashed revision, RowHash counts every row, as etcd does. This function also leaves out the
/// rows that a compaction has yet to delete, so the result is always the one that etcd gives after the compaction.
inline base::Result<bool> is_hashed(const RowHash& hash, const IndexRoot& index, const RowKey& row,
                                    base::BytesView value) {
  const KeyValueHash bounds = hash.result();
  if (row.revision.main > bounds.compact_revision) return row.revision.main <= bounds.revision;
  ETCDPP_ASSIGN(const KeyValue kv, decode_key_value(value));
  const bool live = index.keeps(kv.key, row.revision, bounds.revision, IndexRoot::Tombstones::kLeaveOut);
  if (!hash.counts(row, [live] { return live; })) return false;
  return live || index.keeps(kv.key, row.revision, bounds.compact_revision, IndexRoot::Tombstones::kKeep);
}

}  // namespace etcdpp::mvcc
