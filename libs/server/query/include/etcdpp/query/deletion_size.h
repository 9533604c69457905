#pragma once

#include <cstdint>

#include <etcdpp/mvcc/tree_index.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// About how much room in the database file a request needs for the tombstones of the keys that it deletes, at main
/// revision `revision`. It only uses the index, and takes the first keys of a range as typical. For a transaction, the
/// larger branch counts.
std::int64_t tombstone_bytes(const mvcc::IndexRoot& index, std::int64_t revision,
                             const etcdserverpb::DeleteRangeRequest& deletion);
std::int64_t tombstone_bytes(const mvcc::IndexRoot& index, std::int64_t revision, const etcdserverpb::TxnRequest& txn);

}  // namespace etcdpp::server
