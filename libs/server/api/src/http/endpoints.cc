#include <etcdpp/api/http/endpoints.h>

#include <atomic>
#include <memory>

#include <etcdpp/net/clean_path.h>
#include <etcdpp/peering/version_endpoint.h>

#include "browser_access.h"
#include "debug_vars.h"
#include "health.h"
#include "metrics_endpoint.h"

namespace etcdpp::server {

namespace {

/// The status is that of etcd. Most clients do not show the text, so the log has it too, once.
void add_v2_hint(net::HttpServer& server, base::Logger& logger) {
  static constexpr std::string_view kHint =
      "This server has only the v3 API, like etcd since 3.6. Set the client to v3: ETCDCTL_API=3 for an old etcdctl, the section etcd3 instead of etcd for Patroni.";
  const auto answer = [&logger, logged = std::make_shared<std::atomic<bool>>()](net::HttpExchangePtr exchange) {
    if (!logged->exchange(true)) logger.warn("a client has asked for the v2 API", {{"remote", exchange->request().peer}, {"error", kHint}});
    exchange->respond(net::HttpResponse::text(404, "404 page not found: there is no v2 API. " + std::string(kHint) + "\n"));
  };
  server.handle("/v2", answer);
  server.handle("/v2/", answer);
}

}  // namespace

void add_monitoring_endpoints(net::HttpServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage,
                              const MetricsPage& page, ReaderPool& readers) {
  server.set_interceptor(net::redirect_to_clean_path);
  add_health_endpoints(server, basics, cluster, storage);
  // As in etcd, the method does not matter.
  const auto metrics = std::make_shared<MetricsEndpoint>(page, readers);
  server.handle("/metrics", [metrics](net::HttpExchangePtr exchange) { metrics->answer(std::move(exchange)); });
}

void add_endpoints(net::HttpServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage, const MetricsPage& page,
                   ReaderPool& readers) {
  add_monitoring_endpoints(server, basics, cluster, storage, page, readers);
  restrict_browsers(server, basics.config, cluster.state(), basics.logger);
  add_v2_hint(server, basics.logger);
  server.handle("/debug/vars", [cluster](net::HttpExchangePtr exchange) { debug_vars(cluster, std::move(exchange)); });
  server.handle("/version", [cluster](net::HttpExchangePtr exchange) { answer_version(cluster, std::move(exchange)); });
}

}  // namespace etcdpp::server
