#pragma once

#include <etcdpp/net/http1.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/disk_space.h>

namespace etcdpp::server {

class Member;

/// The request with which a member tells another one how much room it has: `POST /etcdpp/room`, with its id and its
/// DiskSpace in headers. etcd and earlier releases answer 404, which does no harm.
net::OutgoingRequest disk_space_report(raft::NodeId self, DiskSpace room);

/// Passes such requests of other members on to `member`.
void add_disk_space_endpoint(net::HttpServer& server, Member& member);

}  // namespace etcdpp::server
