#pragma once

#include <etcdpp/base/clock.h>
#include <etcdpp/net/grpc_call.h>

namespace etcdpp::server {

/// Adds the time that `call` has just spent in a queue to its connection, for `etcdppctl top`, `status` and the log.
/// The call may have ended. A refusal needs no such function: each call that ends with kTooManyRequests is counted.
///
/// Threads: the call's own.
void count_wait(const net::GrpcCall& call, base::Duration waited);

}  // namespace etcdpp::server
