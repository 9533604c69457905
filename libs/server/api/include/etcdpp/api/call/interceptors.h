#pragma once

#include <etcdpp/api/call/client_versions.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// Adds the checks that run before the service of a call: what a learner, a diverged member or one without room serves, `client-api-version`, which
/// `versions` counts, and `hasleader`.
void add_interceptors(net::GrpcServer& server, const MemberState& member, ClientVersions& versions);

}  // namespace etcdpp::server
