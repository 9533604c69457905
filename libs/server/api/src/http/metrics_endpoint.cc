#include "metrics_endpoint.h"

#include <utility>
#include <vector>

#include <etcdpp/base/guarded.h>
#include <etcdpp/net/gzip.h>

namespace etcdpp::server {

/// The requests that get the same page.
struct MetricsEndpoint::Scrape {
  std::mutex mutex;
  std::vector<net::HttpExchangePtr> waiting ETCDPP_GUARDED_BY(mutex);
  bool begun ETCDPP_GUARDED_BY(mutex) = false;

  /// Adds the exchange, unless the page is already being made.
  bool join(net::HttpExchangePtr& exchange) {
    std::lock_guard lock(mutex);
    if (!begun) waiting.push_back(std::move(exchange));
    return !begun;
  }

  void answer(const MetricsPage& page) {
    std::vector<net::HttpExchangePtr> asked;
    {
      std::lock_guard lock(mutex);
      begun = true;
      asked = std::move(waiting);
    }
    const std::string text = page.text();
    base::SharedBytes plain, compressed;
    for (net::HttpExchangePtr& exchange : asked) {
      const bool gzip = exchange->request().accepts_gzip();
      base::SharedBytes& body = gzip ? compressed : plain;
      if (body.empty()) body = base::SharedBytes(gzip ? std::string_view(net::gzip(text)) : std::string_view(text));
      net::HttpResponse response{200, {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8; escaping=underscores"}}, {}, body};
      if (gzip) response.headers.emplace_back("Content-Encoding", "gzip");
      net::Executor& home = exchange->executor();
      home.post([exchange = std::move(exchange), response = std::move(response)]() mutable { exchange->respond(std::move(response)); });
    }
  }
};

void MetricsEndpoint::answer(net::HttpExchangePtr exchange) {
  std::lock_guard lock(mutex_);
  if (const auto scrape = next_.lock(); scrape && scrape->join(exchange)) return;
  const auto scrape = std::make_shared<Scrape>();
  scrape->join(exchange);
  next_ = scrape;
  // If too many long reads are waiting, the exchange is destroyed, which answers 500.
  static_cast<void>(readers_.run([this, scrape] { scrape->answer(page_); }));
}

}  // namespace etcdpp::server
