#include <etcdpp/peering/room_news.h>

#include <algorithm>
#include <string>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/member/member.h>

namespace etcdpp::server {

namespace {

constexpr const char* kRoomPath = "/etcdpp/room";
constexpr const char* kSenderHeader = "X-Server-From";
constexpr const char* kRoomHeader = "X-Etcdpp-Room";

net::HttpResponse take_room_news(Member& member, const net::HttpRequest& request) {
  if (request.method != "POST") return net::method_not_allowed("POST");
  if (request.header("X-Etcd-Cluster-ID") != base::hex(member.state().cluster_id))
    return net::HttpResponse::text(412, "cluster ID mismatch\n");
  const auto facts = member.facts();
  const auto& members = facts->membership.members();
  const auto sender = std::ranges::find_if(
      members, [&](const auto& known) { return base::hex(known.first) == request.header(kSenderHeader); });
  if (sender == members.end()) return net::HttpResponse::text(404, "the sender is not a member\n");
  for (const Room room : {Room::kEnough, Room::kDiskFull, Room::kReserve, Room::kNone}) {
    if (request.header(kRoomHeader) != std::to_string(std::to_underlying(room))) continue;
    member.heard_of_room(sender->first, room);
    return net::HttpResponse::text(200, "");
  }
  return net::HttpResponse::text(400, "the room is not one of 0 to 3\n");
}

}  // namespace

net::OutgoingRequest room_news(raft::NodeId self, Room room) {
  net::OutgoingRequest request;
  request.method = "POST";
  request.target = kRoomPath;
  request.headers = {{kSenderHeader, base::hex(self)}, {kRoomHeader, std::to_string(std::to_underlying(room))}};
  return request;
}

void add_room_endpoint(net::HttpServer& server, Member& member) {
  server.handle(kRoomPath, [&member](net::HttpExchangePtr exchange) {
    exchange->respond(take_room_news(member, exchange->request()));
  });
}

}  // namespace etcdpp::server
