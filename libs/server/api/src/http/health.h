#pragma once

#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::server {

/// Adds /health, /livez and /readyz, with a path for each check. The texts are etcd's. etcd does not have the check
/// `database_commit`, so /readyz lists it only while it fails. The member must outlive the server.
void add_health_endpoints(net::HttpServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage);

}  // namespace etcdpp::server
