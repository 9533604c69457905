#pragma once

#include <functional>

#include <etcdpp/api/kv/range_answer.h>
#include <etcdpp/net/grpc_call.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Whether a transaction compares so many keys that apply should not do it alone.
bool compares_much(const mvcc::View& view, const etcdserverpb::TxnRequest& txn);

/// Evaluates the comparisons of a transaction over many keys in the `reader` thread, at the current revision, and
/// stores the results in the ComparisonMemo. Apply then only has to look at newer changes. After that, `then` runs in
/// the call's thread, whatever the results are, unless the call has ended.
void compare_ahead(RangeShared& shared, net::CallRef call, etcdserverpb::TxnRequest txn, std::move_only_function<void(net::CallRef)> then);

}  // namespace etcdpp::server
