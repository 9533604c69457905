#include "client_ports.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <etcdpp/api/http/endpoints.h>
#include <etcdpp/base/processors.h>
#include <etcdpp/state/entry/request_codec.h>

namespace etcdpp::server {
namespace {

/// The time for open calls to finish when the server stops.
constexpr base::Duration kDrainTime = std::chrono::seconds(1);
/// If a client takes nothing of its response for this long, the call ends. Until then, it may delay a compaction.
constexpr base::Duration kNoProgress = std::chrono::seconds(30);

net::Limits limits_of(const config::Config& config) {
  net::Limits limits;
  limits.max_receive_message = effective_max_request_bytes(config.max_request_bytes) + 512 * 1024;
  limits.max_http1_body = gateway::Gateway::max_body(limits.max_receive_message);
  limits.write_timeout = kNoProgress;
  limits.max_concurrent_streams = config.max_concurrent_streams;
  limits.keepalive_min_time = config.grpc_keepalive_min_time;
  // A port of etcd with TLS has gRPC's rules for pings only if it serves nothing but gRPC.
  limits.keepalive_rules_with_tls = !config.listen_client_http_urls.empty();
  // As in etcd, 0 for either leaves gRPC's own settings, which ping after two hours. gRPC never pings within a second.
  if (config.grpc_keepalive_interval > base::Duration::zero() &&
      config.grpc_keepalive_timeout > base::Duration::zero()) {
    limits.keepalive_interval = std::max<base::Duration>(config.grpc_keepalive_interval, std::chrono::seconds(1));
    limits.keepalive_timeout = config.grpc_keepalive_timeout;
  }
  limits.reuse_port = config.socket_reuse_port;
  // The largest message fits into one round trip. The streams' windows bound the memory.
  limits.connection_window = 4U << 20;
  return limits;
}

}  // namespace

ClientPorts::ClientPorts(const Server::Options& options)
    : limits(limits_of(options.config)),
      json_gateway(grpc, limits.max_receive_message),
      io(std::min(base::usable_processors(), 8U), options.clock),
      health(options.logger),
      options_(options) {
  if (!options.config.listen_metrics_urls.empty()) monitoring_io.emplace(1U, options.clock, "metrics");
}

base::Result<> ClientPorts::bind(const std::shared_ptr<net::Tls>& tls) {
  const config::Config& config = options_.config;
  const net::Protocols protocols{&grpc, config.listen_client_http_urls.empty() ? &http : nullptr};
  ETCDPP_ASSIGN(listeners_, bind_ports(config.listen_client_urls, io, protocols, limits, options_.logger, {tls}));
  ETCDPP_ASSIGN(Listeners for_http,
                bind_ports(config.listen_client_http_urls, io, {nullptr, &http}, limits, options_.logger, {tls}));
  std::ranges::move(for_http, std::back_inserter(listeners_));
  if (!monitoring_io) return {};
  const net::ListenerSecurity security{.tls = tls, .check_address = !config.client_tls.skip_client_san_verification};
  ETCDPP_ASSIGN(monitoring_listeners_, bind_ports(config.listen_metrics_urls, *monitoring_io, {nullptr, &monitoring},
                                                  limits, options_.logger, security));
  return {};
}

void ClientPorts::unbind() {
  listeners_.clear();
  monitoring_listeners_.clear();
}

void ClientPorts::start(bool refilling) {
  // A refill may take long, and a probe must not end it. gRPC still waits, so that clients choose another member.
  std::vector<std::string_view> early = {kEarlyMetrics};
  if (refilling) early = {"/metrics", "/livez", "/readyz", "/health"};
  for (const auto& listener : listeners_) listener->start_for(early);
}

void ClientPorts::start_monitoring() {
  if (monitoring_io) monitoring_io->start();
  for (const auto& listener : monitoring_listeners_) {
    listener->start();
    options_.logger.info("serving metrics", {{"address", listener->address()}});
  }
}

void ClientPorts::serve() {
  const std::lock_guard lock(mutex_);
  if (stopping_) return;
  serving_ = true;
  if (!awaits_promotion_) announce_ready();
  const char* const traffic = options_.config.listen_client_http_urls.empty() ? "grpc+http" : "grpc";
  for (const auto& listener : listeners_) {
    listener->start();
    const auto announce = [&](std::string_view message) {
      options_.logger.info(message, {{"traffic", traffic}, {"address", listener->address()}});
    };
    const net::ListenerSecurity& security = listener->security();
    if (!security.tls || security.plain_too)
      announce("serving client traffic insecurely; this is strongly discouraged!");
    if (security.tls) announce("serving client traffic securely");
  }
  if (!awaits_promotion_ && options_.on_serving) options_.on_serving();
}

void ClientPorts::on_promoted() {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(awaits_promotion_, false) || !serving_ || stopping_) return;
  announce_ready();
  if (options_.on_serving) options_.on_serving();
}

void ClientPorts::announce_ready() {
  options_.logger.info("ready to serve client requests");
  health.set_serving(true);
}

void ClientPorts::disconnect() {
  const std::lock_guard lock(mutex_);
  for (const auto& listener : listeners_) listener->disconnect();
}

void ClientPorts::close() {
  Listeners listeners;
  {
    // serve() may be running in the I/O threads. The mutex must not be held while this waits for them.
    const std::lock_guard lock(mutex_);
    listeners.swap(listeners_);
  }
  std::ranges::move(monitoring_listeners_, std::back_inserter(listeners));
  for (const auto& listener : listeners) listener->drain();
  for (const auto& listener : listeners) listener->stop(kDrainTime);
  listeners.clear();
  json_gateway.stop();
}

}  // namespace etcdpp::server
