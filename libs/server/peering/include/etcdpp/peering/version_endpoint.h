#pragma once

#include <string_view>

#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::server {

/// Answers /version, which exists on the ports for clients and for other members. Other members are told
/// offered_version() as the version of this server, so that any leader, of etcd too, respects the version that this
/// member holds.
void answer_version(const Cluster& cluster, net::HttpExchangePtr exchange, std::string_view held_version = {});

}  // namespace etcdpp::server
