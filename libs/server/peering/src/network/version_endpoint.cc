#include <etcdpp/peering/version_endpoint.h>

#include <string>

#include <fmt/format.h>

#include <etcdpp/config/config.h>
#include <etcdpp/state/cluster_version.h>

namespace etcdpp::server {

void answer_version(const Cluster& cluster, net::HttpExchangePtr exchange, std::string_view held_version) {
  const Version offered = offered_version(held_version, cluster.facts()->membership.cluster_version());
  answer_as_version(cluster, std::move(exchange),
                    offered == own_version() ? std::string(config::kEtcdVersion) : offered.text());
}

void answer_as_version(const Cluster& cluster, net::HttpExchangePtr exchange, std::string_view server_version) {
  if (exchange->request().method != "GET") return exchange->respond(net::method_not_allowed());
  const auto facts = cluster.facts();
  const std::string& cluster_version = facts->membership.cluster_version();
  exchange->respond(net::HttpResponse::json(
      200, fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}","storage":"{}"}})", server_version,
                       cluster_version.empty() ? "not_decided" : cluster_version,
                       facts->storage_version.empty() ? "unknown" : facts->storage_version)));
}

}  // namespace etcdpp::server
