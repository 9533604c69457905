#pragma once

#include <string_view>

#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::server {

/// Serves /version on the client and peer ports. Peers get offered_version() as the server version, so that no leader,
/// including etcd, raises the cluster version above `held_version`.
void answer_version(const Cluster& cluster, net::HttpExchangePtr exchange, std::string_view held_version = {});
/// The same with a given server version.
void answer_as_version(const Cluster& cluster, net::HttpExchangePtr exchange, std::string_view server_version);

}  // namespace etcdpp::server
