#include <etcdpp/console/web_server.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/random.h>
#include <etcdpp/net/listener.h>

#include "page.h"

namespace etcdpp::console {

namespace {

constexpr std::string_view kQuestionPath = "/api/";
constexpr std::size_t kMaxParameters = 16;

/// 128 bits from the kernel.
std::string random_token() {
  char bytes[16];
  base::put_le64(bytes, base::random_seed());
  base::put_le64(bytes + 8, base::random_seed());
  return base::hex(base::BytesView(bytes, sizeof bytes));
}

/// The time does not tell how much of the token is right.
bool is_token(std::string_view given, std::string_view token) {
  if (given.size() != token.size()) return false;
  volatile int difference = 0;
  for (std::size_t i = 0; i < token.size(); ++i) difference = difference | (given[i] ^ token[i]);
  return difference == 0;
}

/// A site whose name leads to 127.0.0.1 sends its own name.
bool names_loopback(std::string_view host) {
  const std::size_t colon = host.find_last_not_of("0123456789");
  if (colon != std::string_view::npos && host[colon] == ':') host = host.substr(0, colon);
  return host == "127.0.0.1" || host == "localhost" || host == "[::1]";
}

Question question_in(const net::HttpRequest& request) {
  Question question{request.path.substr(kQuestionPath.size())};
  std::string_view rest = request.query;
  for (std::size_t count = 0; !rest.empty() && count < kMaxParameters; ++count) {
    const std::string_view name = rest.substr(0, rest.find_first_of("=&"));
    if (auto values = request.query_values(name); !values.empty())
      question.parameters.emplace(name, std::move(values.front()));
    rest.remove_prefix(std::min(rest.find('&'), rest.size() - 1) + 1);
  }
  return question;
}

}  // namespace

struct WebServer::Parts {
  explicit Parts(Console& console) {
    http.set_common_headers([](const net::HttpRequest&) -> net::HttpHeaders {
      return {{"Content-Security-Policy", security_policy(false) + "; frame-ancestors 'none'"},
              {"Cache-Control", "no-store"},
              {"Cross-Origin-Opener-Policy", "same-origin"},
              {"Cross-Origin-Resource-Policy", "same-origin"},
              {"Referrer-Policy", "no-referrer"},
              {"X-Content-Type-Options", "nosniff"}};
    });
    http.set_interceptor([this](const net::HttpRequest& request) -> std::optional<net::HttpResponse> {
      const std::vector<std::string> given = request.query_values("token");
      const bool has_token = given.size() == 1 && is_token(given.front(), token);
      if (has_token && request.method == "GET" && names_loopback(request.header("host"))) return std::nullopt;
      return net::HttpResponse::text(403, "Open the whole address that `etcdppctl ui` has printed.\n");
    });
    http.handle("/", [](net::HttpExchangePtr exchange) {
      if (exchange->request().path != "/") return exchange->respond(net::HttpResponse::text(404, "no such page\n"));
      exchange->respond({200, {{"Content-Type", "text/html; charset=utf-8"}}, served_page(), {}});
    });
    http.handle(std::string(kQuestionPath), [&console](net::HttpExchangePtr exchange) {
      exchange->respond(net::HttpResponse::json(200, console.answer(question_in(exchange->request()))));
    });
    limits.max_connections = 256;
    limits.max_http1_body = 1024;
  }

  ~Parts() {
    listener.reset();
    threads.stop();
  }

  const std::string token = random_token();
  base::SystemClock clock;
  net::Limits limits;
  net::HttpServer http;
  net::IoThreads threads{1, clock, "console"};
  std::unique_ptr<net::Listener> listener;
};

WebServer::WebServer(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
WebServer::~WebServer() = default;

base::Result<std::unique_ptr<WebServer>> WebServer::start(Console& console, std::uint16_t port) {
  auto parts = std::make_unique<Parts>(console);
  const std::string address = "http://127.0.0.1:" + std::to_string(port);
  ETCDPP_ASSIGN(parts->listener, net::Listener::open(address, parts->threads, {.http = &parts->http}, parts->limits,
                                                     base::null_logger()));
  parts->threads.start();
  parts->listener->start();
  return std::unique_ptr<WebServer>(new WebServer(std::move(parts)));
}

std::string WebServer::url() const {
  return "http://" + parts_->listener->address() + "/?token=" + parts_->token;
}

}  // namespace etcdpp::console
