#pragma once

#include <cstdint>

#include <etcdpp/member/ports/read_scheduler.h>
#include <etcdpp/mvcc/view.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/query/long_answer.h>

#include <etcdserverpb/rpc.pb.h>

// These functions describe a client's request to the ReadScheduler.
namespace etcdpp::server {

/// Estimates of ReadJob::keys. They count the keys of the current revision, which takes about a microsecond per range.
/// For a transaction that has not run yet, the larger branch counts.
std::uint64_t estimate_keys(const mvcc::View& view, const etcdserverpb::Compare& compare);
std::uint64_t estimate_keys(const mvcc::View& view, const etcdserverpb::TxnRequest& txn);
std::uint64_t estimate_keys(const mvcc::View& view, const UnreadAnswer& answer);

/// ReadJob::late_at: the time when a quarter of the call's timeout is left, or up to three quarters if so many keys may
/// need it. A call without a deadline is never late.
base::Instant late_time(const net::GrpcCall& call, std::uint64_t keys);

}  // namespace etcdpp::server
