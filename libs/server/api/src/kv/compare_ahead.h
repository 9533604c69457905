#pragma once

#include <functional>

#include <etcdpp/api/kv/range_answer.h>
#include <etcdpp/net/executor.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Whether a transaction compares so many keys that apply should not do it alone.
bool compares_much(const mvcc::View& view, const etcdserverpb::TxnRequest& txn);

/// Evaluates the comparisons of a transaction over many keys in the `reader` thread, at the current revision, and
/// stores the results in the ComparisonMemo. Apply then only has to look at newer changes. After that, `then` runs in
/// `home`, whatever the results are. Returns false if there are too many long reads.
bool compare_ahead(RangeShared& shared, net::Executor& home, etcdserverpb::TxnRequest txn, std::move_only_function<void()> then);

}  // namespace etcdpp::server
