#pragma once

#include <cstdint>

#include <etcdpp/mvcc/tree_index.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// The smallest possible size of a write's answer, if the state is still that of `revision` when it is applied. It
/// counts the previous rows of deletions, and the rows of ranges without a limit or filter, on the smaller branch. So
/// an answer that is too large for a message can be refused before anything is written. It takes a microsecond per
/// range, and looks at the first thousand ranges.
std::uint64_t least_answer_bytes(const mvcc::IndexRoot& index, std::int64_t revision, const etcdserverpb::TxnRequest& txn);
std::uint64_t least_answer_bytes(const mvcc::IndexRoot& index, std::int64_t revision, const etcdserverpb::DeleteRangeRequest& deletion);

}  // namespace etcdpp::server
