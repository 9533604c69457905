#pragma once

#include <functional>
#include <memory>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// Ends an open stream when this member has known no leader for some time, if its client has asked for that with the
/// metadata `hasleader`. The client then goes on at another member. As in etcd, it looks once per election timeout, and the
/// third look without a leader in a row ends the call.
///
/// Returns the stream that passes everything on to `stream`; or `stream` itself, if the client has not asked.
std::unique_ptr<net::GrpcStream> end_without_leader(net::GrpcCall& call, const MemberState& member, base::Duration election_timeout,
                                                    std::unique_ptr<net::GrpcStream> stream);

/// The same for a call that has no stream object, while the result exists. It is null if the client has not asked.
std::unique_ptr<net::Timer> watch_leader(net::GrpcCall& call, const MemberState& member, base::Duration election_timeout,
                                         std::move_only_function<void()> on_ended);

}  // namespace etcdpp::server
