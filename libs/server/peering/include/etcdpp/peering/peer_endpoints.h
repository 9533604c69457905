#pragma once

#include <functional>
#include <string_view>

#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/key_hasher.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/peering/member_changes.h>

namespace etcdpp::server {

class Member;
class Shadow;

/// Says whether a token is one of root, or authentication is off. The token is empty if the request has none.
using CheckRootToken = std::function<base::Result<>(std::string_view token)>;

/// What a member answers to others on the peer port, besides the messages of raft: who the members are, hashes, leases and versions.
/// The paths and texts are etcd's.
///
/// Threads: the handlers run in the thread of the peer port. Ownership: the arguments must outlive the server.
void add_peer_endpoints(net::HttpServer& server, Member& member, const KeyHasher& hasher, const MemberChanges& changes,
                        CheckRootToken check_root, const Shadow* shadow = nullptr);

}  // namespace etcdpp::server
