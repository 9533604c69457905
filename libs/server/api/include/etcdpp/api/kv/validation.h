#pragma once

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// These functions check a key-value request before it is read or proposed. The checks have etcd's order, because the
/// client sees the first one that fails (docs/COMPATIBILITY.md).
base::Result<> check_range_request(const etcdserverpb::RangeRequest& request);
base::Result<> check_range_stream_request(const etcdserverpb::RangeRequest& request);
base::Result<> check_put_request(const etcdserverpb::PutRequest& request);
base::Result<> check_delete_range_request(const etcdserverpb::DeleteRangeRequest& request);
/// The operations of each level count against the part of `max_operations` that the levels above have left. On one
/// path, no key may be put twice, or both put and deleted.
base::Result<> check_txn_request(const etcdserverpb::TxnRequest& request, std::size_t max_operations);

/// Whether check_txn_request() would refuse the encoded transaction for its number of operations. Decoding a megabyte of empty
/// operations takes a tenth of a second; this takes as long as reading the first `max_operations`.
bool has_too_many_operations(base::BytesView txn, std::size_t max_operations);

/// Whether the transaction needs no entry, because all operations of both branches are ranges.
bool is_read_only(const etcdserverpb::TxnRequest& request);
/// Whether a read-only transaction contains no linearizable read. As in etcd, this is also true if it has no
/// operations.
bool is_serializable(const etcdserverpb::TxnRequest& request);

}  // namespace etcdpp::server
