#pragma once

#include <etcdpp/net/http1.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/disk_space.h>

namespace etcdpp::server {

class Member;

/// Builds `POST /etcdpp/room`, which tells a peer whether this member is running out of disk space. etcd and older
/// releases respond with 404, which is harmless.
net::OutgoingRequest disk_space_report(raft::NodeId self, DiskSpace space);

/// Passes the reports of peers to `member`.
void add_disk_space_endpoint(net::HttpServer& server, Member& member);

}  // namespace etcdpp::server
