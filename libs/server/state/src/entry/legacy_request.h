#pragma once

#include <optional>

#include <etcdpp/proto/v2_request.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

/// A v2 announcement as the v3 request with the same meaning. The result is empty if its value makes no sense.
std::optional<etcdserverpb::InternalRaftRequest> translate_announcement(const proto::V2Request& announcement);

}  // namespace etcdpp::server
