#include "pages.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::proxy {
namespace {

namespace pb = etcdserverpb;

constexpr std::string_view kProbedKey = "a";
constexpr base::Duration kProbeTimeout = std::chrono::seconds(3);

/// An empty `reason` means healthy.
void answer_health(net::HttpExchange& exchange, const std::string& reason) {
  nlohmann::ordered_json body;
  body["health"] = reason.empty() ? "true" : "false";
  body["reason"] = reason;
  const std::string text = body.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  exchange.respond(net::HttpResponse::json(reason.empty() ? 200 : 503, text));
}

/// Waits for any answer to the creation of a watcher. It destroys itself when the exchange ends.
class WatchProbe final : private net::GrpcClientHandler {
 public:
  static void start(net::HttpExchangePtr exchange, Upstream& upstream) {
    if (!exchange->closed()) new WatchProbe(std::move(exchange), upstream);
  }

 private:
  WatchProbe(net::HttpExchangePtr exchange, Upstream& upstream)
      : exchange_(std::move(exchange)),
        call_(upstream.client.start(upstream.own_request(kWatchPath, kProbeTimeout), *this)) {
    pb::WatchRequest request;
    request.mutable_create_request()->set_key(upstream.keys.prefix() + std::string(kProbedKey));
    call_->send(request.SerializeAsString());
    exchange_->set_on_closed([this] { delete this; });
  }

  void on_answer(std::string) override { finish({}); }
  void on_end(const net::Status& status) override {
    finish(status.code == net::StatusCode::kDeadlineExceeded ? "WATCH TIMEOUT" : "WATCH ERROR:" + status.message);
  }
  void finish(const std::string& reason) {
    answer_health(*exchange_, reason);
    delete this;
  }

  const net::HttpExchangePtr exchange_;
  const std::unique_ptr<net::GrpcClientCall> call_;
};

void probe(net::HttpExchangePtr exchange, Upstream& upstream, bool with_watch) {
  pb::RangeRequest range;
  range.set_key(upstream.keys.prefix() + std::string(kProbedKey));
  range.set_count_only(true);
  upstream.ask<pb::RangeResponse>(upstream.own_request(kRangePath, kProbeTimeout), range,
                                  [asker = std::move(exchange), &upstream, with_watch](const auto& response) mutable {
                                    const bool answered = response ||
                                                          response.error().code == net::StatusCode::kPermissionDenied ||
                                                          response.error().message == "etcdserver: user name is empty";
                                    if (!answered)
                                      return answer_health(*asker, "GET ERROR:" + response.error().message);
                                    if (with_watch) return WatchProbe::start(std::move(asker), upstream);
                                    answer_health(*asker, {});
                                  });
}

/// Passes on /metrics of the first member that answers. It destroys itself when the exchange ends.
class MemberMetrics final : private net::HttpClientHandler {
 public:
  static void start(net::HttpExchangePtr exchange, net::HttpClient& client, std::vector<std::string> urls) {
    (new MemberMetrics(std::move(exchange), client, std::move(urls)))->on_failed("there is no endpoint");
  }

 private:
  MemberMetrics(net::HttpExchangePtr exchange, net::HttpClient& client, std::vector<std::string> urls)
      : exchange_(std::move(exchange)), client_(client), urls_(std::move(urls)) {
    exchange_->set_on_closed([this] { delete this; });
    exchange_->set_on_writable(net::HttpClient::kLowWater / 2, [this] { call_->pause_reading(false); });
  }

  void on_head(unsigned status, const net::HttpHeaders&) override {
    next_ = urls_.size();
    exchange_->begin(status, {{"Content-Type", "text/plain; version=0.0.4"}});
  }
  void on_body(std::string_view bytes) override {
    exchange_->write(bytes);
    if (exchange_->pending_send_bytes() > net::HttpClient::kLowWater) call_->pause_reading(true);
  }
  void on_end() override { delete this; }
  void on_failed(const std::string& why) override {
    if (next_ < urls_.size()) {
      call_ = client_.send(urls_[next_++], {.target = "/metrics"}, *this);
      return;
    }
    // Only one of these has an effect. The line makes a scraper refuse a page that has broken off.
    const std::string text = "No member gives its metrics: " + why + "\n";
    exchange_->respond(net::HttpResponse::text(500, text));
    exchange_->write("\n" + text);
    delete this;
  }

  const net::HttpExchangePtr exchange_;
  net::HttpClient& client_;
  const std::vector<std::string> urls_;
  std::size_t next_ = 0;
  std::unique_ptr<net::HttpClientCall> call_;
};

}  // namespace

void add_http_endpoints(net::HttpServer& http, Upstream& upstream, net::HttpClient& client) {
  const auto add = [&http](std::string path, net::HttpHandler handler) {
    http.handle(std::move(path), [get = std::move(handler)](net::HttpExchangePtr exchange) {
      if (exchange->request().method == "GET") return get(std::move(exchange));
      net::HttpResponse refusal = net::HttpResponse::text(405, "Method Not Allowed\n");
      refusal.headers.emplace_back("Allow", "GET");
      exchange->respond(std::move(refusal));
    });
  };
  add("/health", [&upstream](net::HttpExchangePtr exchange) { probe(std::move(exchange), upstream, false); });
  add("/proxy/health", [&upstream](net::HttpExchangePtr exchange) { probe(std::move(exchange), upstream, true); });
  add("/metrics", [&upstream, &client](net::HttpExchangePtr exchange) {
    MemberMetrics::start(std::move(exchange), client, upstream.client.urls());
  });
}

}  // namespace etcdpp::proxy
