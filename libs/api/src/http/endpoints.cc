#include <etcdpp/api/http/endpoints.h>

#include <memory>

#include <etcdpp/net/clean_path.h>
#include <etcdpp/peering/version_endpoint.h>

#include "browser_access.h"
#include "debug_vars.h"
#include "health.h"
#include "metrics_endpoint.h"

namespace etcdpp::server {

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
  server.handle("/debug/vars", [cluster](net::HttpExchangePtr exchange) { debug_vars(cluster, std::move(exchange)); });
  server.handle("/version", [cluster](net::HttpExchangePtr exchange) { answer_version(cluster, std::move(exchange)); });
}

}  // namespace etcdpp::server
