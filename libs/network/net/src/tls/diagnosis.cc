#include <etcdpp/net/tls.h>

#include <utility>

#include <etcdpp/net/http_client.h>

namespace etcdpp::net {
namespace {

struct FirstSignOfLife final : HttpClientHandler {
  void on_head(unsigned, const HttpHeaders&) override { over = true; }
  void on_body(std::string_view) override {}
  void on_end() override {}
  void on_failed(const std::string& why) override {
    if (!std::exchange(over, true) && why.starts_with(HttpClient::kTlsFailed))
      failure = why.substr(HttpClient::kTlsFailed.size());
  }

  bool over = false;
  std::optional<std::string> failure;
};

}  // namespace

std::optional<std::string> diagnose_tls(const std::string& url, std::shared_ptr<Tls> tls, base::Duration patience) {
  const base::SystemClock clock;
  IoThread thread(0, clock);
  HttpClient client(thread, std::move(tls));
  FirstSignOfLife handler;
  // Only the loop below ends the wait, because the timeout of a slow handshake would look like a fault of TLS.
  const base::Duration never = patience + std::chrono::hours(1);
  // In TLS 1.3, a client learns only from the first answer whether its certificate was accepted.
  const auto call = client.send(url, {.target = "/version", .timeouts = {never, never, never}}, handler);
  const base::Instant due = clock.now() + patience;
  while (!handler.over && clock.now() < due) thread.step(due - clock.now());
  return handler.failure;
}

}  // namespace etcdpp::net
