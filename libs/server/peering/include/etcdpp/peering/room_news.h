#pragma once

#include <etcdpp/net/http1.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/room.h>

namespace etcdpp::server {

class Member;

/// The request with which a member tells another one how much room it has: `POST /etcdpp/room`, with its id and its
/// Room in headers. etcd and earlier releases answer 404, which does no harm.
net::OutgoingRequest room_news(raft::NodeId self, Room room);

/// Passes such requests of other members on to `member`.
void add_room_endpoint(net::HttpServer& server, Member& member);

}  // namespace etcdpp::server
