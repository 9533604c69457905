#pragma once

#include <etcdpp/api/http/metrics_page.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::server {

/// The only request that the client port answers before the member serves. A plain /metrics waits, as in etcd.
inline constexpr std::string_view kEarlyMetrics = "/metrics?early=true";

/// Adds the HTTP endpoints of the client port: /version, /metrics, /debug/vars and the health checks (see
/// docs/COMPATIBILITY.md). --cors and --host-whitelist apply to all handlers of the server. The arguments must outlive the server.
void add_endpoints(net::HttpServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage, const MetricsPage& metrics,
                   ReaderPool& readers);
/// Adds the endpoints for the ports of --listen-metrics-urls: /metrics and the health checks.
void add_monitoring_endpoints(net::HttpServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage,
                              const MetricsPage& metrics, ReaderPool& readers);

/// Whether the call of this JSON request has the identity of the client's certificate (--grpc-gateway-cert-auth). A
/// browser presents its certificate for any page, so a page gets that identity only if --cors names it; "*" does not.
bool certificate_names_caller(const net::HttpRequest& request, const config::Config& config);

}  // namespace etcdpp::server
