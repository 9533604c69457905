#include "metrics_page.h"

#include <algorithm>
#include <ctime>
#include <system_error>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/client/tls.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/net/io_thread.h>

namespace etcdpp::ctl {
namespace {

constexpr std::size_t kLargestPage = 64 << 20;

double wall_seconds() { return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count(); }

std::optional<std::int64_t> date_in(const net::HttpHeaders& headers) {
  for (const auto& [name, value] : headers) {
    std::tm date{};
    if ((name == "Date" || name == "date") && ::strptime(value.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date)) return ::timegm(&date);
  }
  return std::nullopt;
}

/// Collects a page.
class Page final : public net::HttpClientHandler {
 public:
  void on_head(unsigned status, const net::HttpHeaders& headers) override {
    page.date_seconds = date_in(headers);
    const bool of_gateway = status >= 502 && status <= 504;
    if (status != 200) end(of_gateway ? Obstacle::kBrokenProxy : Obstacle::kStranger, "HTTP status " + std::to_string(status));
  }
  void on_body(std::string_view bytes) override {
    if (ended) return;
    if (page.text.size() + bytes.size() > kLargestPage) return end(Obstacle::kStranger, "the page is too long");
    page.text += bytes;
  }
  void on_end() override { ended = true; }
  void on_failed(const std::string& why) override {
    constexpr std::string_view kTls = net::HttpClient::kTlsFailed;
    end(obstacle_of_reason(net::name_of_fault(call->fault())), why.starts_with(kTls) ? why.substr(kTls.size()) : why);
  }
  void end(Obstacle obstacle, const std::string& why) {
    if (std::exchange(ended, true)) return;
    page.obstacle = obstacle;
    page.error = why;
  }

  std::unique_ptr<net::HttpClientCall> call;
  FetchedPage page;
  bool ended = false;
};

}  // namespace

FetchedPage fetch_metrics(const std::string& endpoint, const client::TlsOptions& tls, std::chrono::milliseconds limit) {
  return fetch_page(endpoint, "/metrics?early=true", tls, limit);
}

FetchedPage fetch_page(const std::string& endpoint, const std::string& target, const client::TlsOptions& tls, std::chrono::milliseconds limit) {
  const auto where = client::parse_endpoint(endpoint);
  if (!where) return {.obstacle = Obstacle::kNoAddress, .error = where.error().message()};
  std::shared_ptr<net::Tls> certificates;
  if (client::uses_tls(*where, tls)) {
    auto loaded = client::load_tls(tls);
    if (!loaded) return {.obstacle = Obstacle::kOther, .error = loaded.error().details()};
    certificates = std::move(*loaded);
  }
  limit = std::clamp<std::chrono::milliseconds>(limit, std::chrono::milliseconds(1), std::chrono::hours(1));
  const base::SystemClock clock;
  net::IoThread thread(0, clock);
  net::HttpClient http(thread, certificates);
  Page reader;
  reader.page.began_seconds = wall_seconds();
  reader.call = http.send(client::url_of(*where, certificates != nullptr), {.target = target, .timeouts = {limit, limit, limit}}, reader);
  const auto deadline = std::chrono::steady_clock::now() + 2 * limit + std::chrono::seconds(1);
  while (!reader.ended && std::chrono::steady_clock::now() < deadline) thread.step(std::chrono::milliseconds(100));
  reader.end(Obstacle::kSilent, "the page " + target.substr(0, target.find('?')) + " did not come in time");
  reader.page.ended_seconds = wall_seconds();
  if (reader.page.obstacle == Obstacle::kOwnCertificateRefused && tls.cert_file.empty()) reader.page.obstacle = Obstacle::kOwnCertificateMissing;
  return std::move(reader.page);
}

}  // namespace etcdpp::ctl
