#pragma once

#include <etcdpp/net/grpc_server.h>

#include "upstream.h"

namespace etcdpp::proxy {

/// Registers every method of etcd's services that `grpc` does not have yet. Each call becomes one call to a member,
/// with the same token, deadline, messages and status. If the client cancels its call, the other one is cancelled too.
///
/// Limits: a stream is read from one side only as fast as the other side takes it. A unary answer is read as a whole,
/// because a member serves no further calls of a connection on which many answers wait.
void forward_other_methods(net::GrpcServer& grpc, Upstream& upstream);

}  // namespace etcdpp::proxy
