#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <etcdpp/api/call/grpc_metrics.h>
#include <etcdpp/api/call/guard_metrics.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/metrics/process_stats.h>
#include <etcdpp/net/clean_path.h>
#include <etcdpp/net/listener.h>
#include <etcdpp/proxy/proxy.h>

#include "grpc_proxy_settings.h"
#include "subcommand.h"

namespace etcdpp::subcommands {
namespace {

/// How long calls may go on after the signal. Streams never end by themselves.
constexpr base::Duration kProxyGrace = std::chrono::seconds(1);

void renew_until_stopped(const std::stop_token& stop, const std::function<void()>& renew) {
  constexpr std::chrono::seconds kInterval{30};
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  while (!never.wait_for(lock, stop, kInterval, [&stop] { return stop.stop_requested(); })) renew();
}

class RunningProxy final : public Running {
 public:
  RunningProxy(const base::Clock& clock, proxy::Options options)
      : threads_(1, clock), proxy_(threads_[0], std::move(options)) {
    proxy_.add_to(grpc_);
    proxy_.add_to(http_);
    http_.set_interceptor(net::redirect_to_clean_path);
    grpc_.set_observer(&calls_.emplace(grpc_, threads_.size()));
    http_.handle("/proxy/metrics", [this](net::HttpExchangePtr exchange) {
      exchange->respond({200, {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}}, metrics_text(), {}});
    });
  }

  ~RunningProxy() override {
    if (started_) {
      std::promise<void> withdrawn;
      const std::future<void> done = withdrawn.get_future();
      threads_[0].post(
          [this, &withdrawn] { proxy_.withdraw([told = std::move(withdrawn)]() mutable { told.set_value(); }); });
      done.wait();
    }
    for (const auto& listener : listeners_) listener->stop(kProxyGrace);
    listeners_.clear();
    threads_.stop();
    threads_.run_remaining();
  }

  base::Result<> start(const ProxySettings& settings, base::Logger& logger) {
    const auto listen = [&](const std::string& url, const net::GrpcServer* grpc) -> base::Result<> {
      ETCDPP_ASSIGN(auto listener, net::Listener::open(url, threads_, {grpc, &http_}, settings.limits, logger,
                                                       {.tls = settings.listen_tls}));
      logger.info(grpc != nullptr ? "listening for gRPC proxy client requests" : "gRPC proxy listening for metrics",
                  {{"address", listener->address()}});
      listeners_.push_back(std::move(listener));
      return {};
    };
    ETCDPP_TRY(listen(settings.listen_url, &grpc_));
    if (settings.metrics_url) ETCDPP_TRY(listen(*settings.metrics_url, nullptr));
    threads_.start();
    started_ = true;
    if (settings.renew_certificate) renewals_ = std::jthread(renew_until_stopped, settings.renew_certificate);
    for (const auto& listener : listeners_) listener->start();
    logger.info("started gRPC proxy", {{"address", listeners_[0]->address()}, {"endpoints", settings.proxy.endpoints}});
    return {};
  }

 private:
  std::string metrics_text() const {
    const auto number = [](std::uint64_t n) { return static_cast<double>(n); };
    const proxy::SharingStats stats = proxy_.stats();
    const std::uint64_t saved = stats.watchers - std::min(stats.watchers, stats.upstream_watchers);
    server::Families families;
    families.gauge("etcd_grpc_proxy_watchers_coalescing_total", "Watchers that members are spared.", number(saved));
    families.counter("etcd_grpc_proxy_events_coalescing_total", "Events that members were spared.",
                     number(stats.saved_events));
    families.gauge("etcdpp_grpc_proxy_watchers", "Watchers of clients.", number(stats.watchers));
    calls_->collect(families, false);
    server::collect_guards(families);
    server::ProcessStats::read().collect(families);
    return std::move(families).text();
  }

  net::IoThreads threads_;
  net::GrpcServer grpc_;
  net::HttpServer http_;
  std::optional<server::GrpcMetrics> calls_;
  proxy::Proxy proxy_;
  std::vector<std::unique_ptr<net::Listener>> listeners_;
  bool started_ = false;
  std::jthread renewals_;
};

base::Result<std::unique_ptr<Running>> start_grpc_proxy(const config::Flags& flags, const base::Clock& clock,
                                                        base::Logger& logger) {
  ETCDPP_ASSIGN(const ProxySettings settings, ProxySettings::read(flags, logger));
  auto running = std::make_unique<RunningProxy>(clock, settings.proxy);
  ETCDPP_TRY(running->start(settings, logger));
  return std::unique_ptr<Running>(std::move(running));
}

}  // namespace

Subcommand grpc_proxy_subcommand() {
  return {"grpc-proxy",
          "Serves etcd's gRPC API by calling the members of a cluster. Equal watchers of clients share one.",
          grpc_proxy_flags(), start_grpc_proxy};
}

}  // namespace etcdpp::subcommands
