#include "browser_access.h"

#include <memory>
#include <optional>

#include <doctest/doctest.h>

#include <etcdpp/base/logger.h>

namespace etcdpp::server {
namespace {

/// Keeps the response of a server to a request.
class KeptExchange final : public net::HttpExchange, private net::Executor {
 public:
  KeptExchange(net::HttpRequest request, std::optional<net::HttpResponse>& response) : request_(std::move(request)), response_(response) {}
  const net::HttpRequest& request() const override { return request_; }
  net::Executor& executor() const override { return const_cast<KeptExchange&>(*this); }
  void respond(net::HttpResponse response) override { response_ = std::move(response); }
  void begin(unsigned, net::HttpHeaders) override {}
  void write(std::string_view) override {}
  void write(net::SharedPiece) override {}
  void end() override {}
  std::size_t pending_send_bytes() const override { return 0; }
  void set_on_writable(std::size_t, std::move_only_function<void()>) override {}
  void set_on_closed(std::move_only_function<void()>) override {}
  bool closed() const override { return response_.has_value(); }

 private:
  void post(net::Task) override {}
  bool is_current() const override { return true; }
  base::Instant now() const override { return {}; }

  const net::HttpRequest request_;
  std::optional<net::HttpResponse>& response_;
};

struct BrowserFixture {
  BrowserFixture() {
    restrict_browsers(server, config, member, base::null_logger());
    server.handle("/page", [](net::HttpExchangePtr exchange) { exchange->respond(net::HttpResponse::text(200, "page")); });
  }
  unsigned status(const std::string& method, const std::string& host) {
    net::HttpRequest request;
    request.method = method;
    request.path = "/page";
    request.headers = {{"Host", host}};
    std::optional<net::HttpResponse> response;
    server.answer(net::HttpExchangePtr(new KeptExchange(request, response)));
    REQUIRE(response);
    body = response->body;
    return response->status;
  }
  /// The origin that may read the answer, or "none".
  std::string allowed(const std::string& origin, const std::string& host = "a") {
    net::HttpRequest request;
    request.headers = {{"origin", origin}, {"host", host}};
    for (const auto& [name, value] : server.common_headers(request)) {
      if (name == "Access-Control-Allow-Origin") return value;
    }
    return "none";
  }
  config::Config config;
  MemberState member;
  net::HttpServer server;
  std::string body;
};

}  // namespace

// tests/interop/differential/browser_test.go compares this with a real etcd.

TEST_CASE("browser access: by default every page and every host name is allowed") {
  BrowserFixture fixture;
  CHECK(fixture.status("GET", "anything:1") == 200);
  CHECK(fixture.status("OPTIONS", "") == 200);
  CHECK(fixture.body.empty());
  CHECK(fixture.allowed("") == "*");
  CHECK(fixture.allowed("http://a:1") == "*");
}

TEST_CASE("browser access: a page may read answers if --cors has its origin") {
  BrowserFixture fixture;
  fixture.config.cors = {"http://a:1", "http://b:2"};
  CHECK(fixture.allowed("http://b:2") == "http://b:2");
  CHECK(fixture.allowed("http://b:3") == "none");
  CHECK(fixture.allowed("http://b") == "none");
  CHECK(fixture.allowed("") == "none");
  CHECK(fixture.status("GET", "a") == 200);
}

TEST_CASE("browser access: a host that --host-whitelist lacks gets 421 with the name of the flag") {
  BrowserFixture fixture;
  fixture.config.host_whitelist = {"a", "::1"};
  for (const char* host : {"a", "a:1", "a:", "[::1]:2379", "::1"}) CHECK_MESSAGE(fixture.status("GET", host) == 200, host);
  for (const char* host : {"", "b", "A", "b:1", "[a", "[::1]", "a:1:2", "[a]b:1", ":1"}) {
    CHECK_MESSAGE(fixture.status("GET", host) == 421, host);
    CHECK(fixture.body.contains("--host-whitelist"));
    CHECK(fixture.status("OPTIONS", host) == 421);
    CHECK(fixture.allowed("http://a:1", host) == "none");
  }
}

}  // namespace etcdpp::server
