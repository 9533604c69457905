#include <etcdpp/peering/disk_space_report.h>

#include <algorithm>
#include <string>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/member/member.h>

namespace etcdpp::server {

namespace {

constexpr const char* kDiskSpacePath = "/etcdpp/room";
constexpr const char* kSenderHeader = "X-Server-From";
constexpr const char* kDiskSpaceHeader = "X-Etcdpp-Room";

net::HttpResponse take_disk_space_report(Member& member, const net::HttpRequest& request) {
  if (request.method != "POST") return net::method_not_allowed("POST");
  if (request.header("X-Etcd-Cluster-ID") != base::hex(member.state().cluster_id))
    return net::HttpResponse::text(412, "cluster ID mismatch\n");
  const auto facts = member.facts();
  const auto& members = facts->membership.members();
  const auto sender = std::ranges::find_if(
      members, [&](const auto& known) { return base::hex(known.first) == request.header(kSenderHeader); });
  if (sender == members.end()) return net::HttpResponse::text(404, "the sender is not a member\n");
  for (const DiskSpace space : {DiskSpace::kEnough, DiskSpace::kDiskFull, DiskSpace::kReserve, DiskSpace::kNone}) {
    if (request.header(kDiskSpaceHeader) != std::to_string(std::to_underlying(space))) continue;
    member.on_peer_disk_space(sender->first, space);
    return net::HttpResponse::text(200, "");
  }
  return net::HttpResponse::text(400, "X-Etcdpp-Room must be 0, 1, 2 or 3\n");
}

}  // namespace

net::OutgoingRequest disk_space_report(raft::NodeId self, DiskSpace space) {
  net::OutgoingRequest request;
  request.method = "POST";
  request.target = kDiskSpacePath;
  request.headers = {{kSenderHeader, base::hex(self)}, {kDiskSpaceHeader, std::to_string(std::to_underlying(space))}};
  return request;
}

void add_disk_space_endpoint(net::HttpServer& server, Member& member) {
  server.handle(kDiskSpacePath, [&member](net::HttpExchangePtr exchange) {
    exchange->respond(take_disk_space_report(member, exchange->request()));
  });
}

}  // namespace etcdpp::server
