#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/net/http1.h>
#include <etcdpp/peering/peer_health.h>

#include "client/questions.h"

namespace etcdpp::server {

inline constexpr const char* kPeerHealthPath = "/etcdpp/repair";

net::HttpResponse health_response(const PeerHealth& health);

/// Asks the member at `urls`. etcd counts as sound if it responds. With `verify`, the member also starts to verify its
/// database, and a later response has the result.
PeerHealth ask_health(Questions& questions, const std::vector<std::string>& urls, std::uint64_t cluster_id,
                      bool verify = false);

}  // namespace etcdpp::server
