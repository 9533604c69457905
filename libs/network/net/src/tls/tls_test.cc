// Listeners and clients with TLS, over real sockets.
#include <etcdpp/net/tls.h>

#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <atomic>
#include <csignal>
#include <filesystem>
#include <future>
#include <list>

#include <doctest/doctest.h>

#include <etcdpp/net/errc.h>
#include <etcdpp/net/http_client.h>

#include "certificates/openssl.h"
#include "failure_log.h"
#include "handshake_pool.h"
#include "test_client.h"
#include "test_server.h"
#include "tls_testing.h"

namespace etcdpp::net {
namespace {

using namespace std::chrono_literals;

/// /who answers with the client's common name, and /echo with the body.
struct SecureServer : TestAuthority {
  SecureServer() {
    std::signal(SIGPIPE, SIG_IGN);
    server.http.handle("/who", [](HttpExchangePtr exchange) {
      const auto& tls = exchange->request().tls;
      exchange->respond(HttpResponse::text(200, !tls ? "plain" : tls->verified ? tls->common_name : "anybody"));
    });
    server.http.handle("/echo", [](HttpExchangePtr exchange) {
      exchange->respond(
          {.status = 200, .headers = {}, .body = {}, .shared_body = base::SharedBytes(exchange->request().body)});
    });
    server.limits.max_http1_body = server.limits.receive_budget_per_connection = 16u << 20;
  }
  void start(const std::string& at = "https://127.0.0.1:0") {
    security.tls = load(own);
    server.listener = Listener::open(at, server.io, {&server.grpc, &server.http}, server.limits, log, security).value();
    server.io.start();
    server.listener->start();
    url = at.starts_with("unixs") ? at : "https://127.0.0.1:" + std::to_string(server.port());
  }

  TlsSettings own = settings("server");
  ListenerSecurity security;
  TestServer server{1};
  std::string url;
};

/// A client in the thread of the test.
class SteppedClient final : private HttpClientHandler {
 public:
  explicit SteppedClient(std::shared_ptr<Tls> tls) : client_(thread_, std::move(tls)) {}

  /// The body, or why there is none.
  std::string ask(const std::string& url, OutgoingRequest request = {.target = "/who"}) {
    text_.clear();
    over_ = false;
    request.timeouts = {60s, 60s, 60s};
    const auto call = client_.send(url, std::move(request), *this);
    while (!over_) {
      // Pauses leave bytes in the stream that epoll does not report.
      call->pause_reading(true);
      thread_.step({});
      call->pause_reading(false);
      for (int i = 0; i < 2 && !over_; ++i) thread_.step(10ms);
    }
    return text_;
  }
  void begin_and_give_up(const std::string& url, int turns) {
    const auto call = client_.send(url, {.target = "/who"}, *this);
    for (int i = 0; i < turns; ++i) thread_.step(1ms);
  }

 private:
  void on_head(unsigned, const HttpHeaders&) override {}
  void on_body(std::string_view bytes) override { text_ += bytes; }
  void on_end() override { over_ = true; }
  void on_failed(const std::string& why) override {
    text_ = why;
    over_ = true;
  }

  base::SystemClock clock_;
  IoThread thread_{0, clock_};
  HttpClient client_;
  std::string text_;
  bool over_ = false;
};

std::string who(SecureServer& secure, TlsSettings client) {
  return SteppedClient(secure.load(std::move(client))).ask(secure.url);
}

/// OpenSSL's own blocking client, with the certificate "raw".
struct RawTlsClient {
  explicit RawTlsClient(SecureServer& secure, int receive_buffer = 0) : socket(secure.server.port(), receive_buffer) {
    const std::string file = secure.settings("raw").certificate.path;
    SSL_CTX_use_certificate_file(context.get(), file.c_str(), SSL_FILETYPE_PEM);
    SSL_CTX_use_PrivateKey_file(context.get(), file.c_str(), SSL_FILETYPE_PEM);
    const timeval patience{20, 0};
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ssl.reset(SSL_new(context.get()));
    SSL_set_fd(ssl.get(), socket.fd());
    REQUIRE(SSL_connect(ssl.get()) == 1);
  }
  void send(std::string_view bytes) const { SSL_write(ssl.get(), bytes.data(), static_cast<int>(bytes.size())); }
  /// Reads until these words have come, or the connection has ended.
  bool receives(std::string_view words) const {
    std::string got;
    std::array<char, 16384> piece{};
    for (std::size_t size = 0; !got.contains(words); got.append(piece.data(), size)) {
      if (SSL_read_ex(ssl.get(), piece.data(), piece.size(), &size) != 1) return false;
    }
    return true;
  }

  TestSocket socket;
  OwnedContext context{SSL_CTX_new(TLS_client_method())};
  Owned<SSL, SSL_free> ssl;
};

TEST_CASE("tls: a request knows the verified client, and its connection is kept") {
  SecureServer secure;
  std::string at = "https://127.0.0.1:0";
  SUBCASE("TLS 1.3") {}
  SUBCASE("TLS 1.2") {
    secure.own.max_version = TlsVersion::k12;
  }
  SUBCASE("a unix socket") {
    at = "unixs://" + secure.folder.path("socket");
  }
  secure.security.check_address = true;
  secure.start(at);
  SteppedClient client(secure.load(secure.settings("alice")));
  CHECK(client.ask(secure.url) == "alice");
  std::string large(9'000'000, '\0');
  for (std::size_t i = 0; i < large.size(); ++i) large[i] = static_cast<char>(i % 251);
  CHECK((client.ask(secure.url, {.method = "POST", .target = "/echo", .body = large}) == large));
  CHECK(secure.server.listener->stats().accepted == 1);
}

TEST_CASE("tls: a call of gRPC knows the verified client") {
  SecureServer secure;
  secure.server.grpc.unary(
      "/t.T/Who", [](CallRef call, std::string_view) { call->reply("I am " + call->tls_peer()->common_name); });
  secure.start();
  std::string block;
  for (const auto& [name, value] : TestHeaders{{":method", "POST"},
                                               {":scheme", "https"},
                                               {":path", "/t.T/Who"},
                                               {":authority", "x"},
                                               {"content-type", "application/grpc"}}) {
    block.append(1, '\0')
        .append(1, static_cast<char>(name.size()))
        .append(name)
        .append(1, static_cast<char>(value.size()))
        .append(value);
  }
  const RawTlsClient client(secure);
  client.send(http2_hello() + http2_frame(1, 4, 1, block) + http2_frame(0, 1, 1, grpc_frame("")));
  CHECK(client.receives("I am raw"));
}

TEST_CASE("tls: one port serves both schemes, and a client does not mix their connections") {
  SecureServer secure;
  secure.own.trusted = {};
  secure.security.plain_too = true;
  secure.start();
  SteppedClient client(secure.load(secure.settings("alice")));
  for (int i = 0; i < 2; ++i) {
    CHECK(client.ask("http" + secure.url.substr(5)) == "plain");
    CHECK(client.ask(secure.url) == "anybody");
  }
}

TEST_CASE("tls: both sides name the cause of a failure") {
  SecureServer secure;
  SUBCASE("TLS 1.3") {}
  SUBCASE("TLS 1.2") {
    secure.own.max_version = TlsVersion::k12;
  }
  const auto revoked = secure.ca.issue("revoked"), other = test::TestCertificate::authority("other");
  secure.own.revoked = {secure.folder.write("crl", secure.ca.revoke(revoked)), "--crl"};
  secure.own.allowed_common_names = {"alice", "revoked", "far"};
  secure.own.allowed_flag = "--allowed";
  secure.security.check_address = true;
  secure.start();
  const auto fails = [&](TlsSettings client, std::string_view at_client, std::string_view at_server) {
    const std::string why = who(secure, std::move(client));
    CHECK_MESSAGE(why.contains(at_client), why);
    CHECK_MESSAGE(eventually([&] { return secure.log.count(at_server) > 0; }), at_server);
  };
  fails({.certificate = {"", "--cert"}, .key = {"", "--key"}, .trusted = {secure.trusted, "--cacert"}},
        "give one with --cert and --key", "didn't provide a certificate");
  fails(secure.settings("foreign", other.issue("foreign")), "does not trust the issuer",
        "is not among the CAs in --cacert");
  fails(secure.settings("revoked", revoked), "in its revocation list", "is listed in --crl");
  fails(secure.settings("bob"), "the server refuses the certificate \"CN=bob\"", "has none of the names in --allowed");
  fails(secure.settings("far", secure.ca.issue("far", "IP:10.9.8.7")), "closed the connection",
        "valid for 10.9.8.7, not 127.0.0.1");
  TlsSettings client = secure.settings("alice");
  client.server_name = "other.test";
  fails(client, "valid for localhost, not other.test", "the client refuses the certificate \"CN=server\"");
  CHECK(diagnose_tls(secure.url, secure.load(client), 60s).value().contains("not other.test"));
  client.skip_verification = true;
  CHECK(who(secure, client) == "alice");
  CHECK_FALSE(diagnose_tls(secure.url, secure.load(client), 60s));
  CHECK(who(secure, secure.settings("far", secure.ca.issue("far", "DNS:localhost"))) == "far");
}

TEST_CASE("tls: a failed handshake is not a refused connection") {
  SecureServer secure;
  secure.server.only_grpc = true;
  secure.server.start();
  secure.url = "https://127.0.0.1:" + std::to_string(secure.server.port());
  CHECK(who(secure, secure.settings("alice")).starts_with(HttpClient::kTlsFailed));
  CHECK(SteppedClient(nullptr).ask(secure.url).contains("TLS is not set up"));
  secure.server.stop();
  CHECK(who(secure, secure.settings("alice")) == HttpClient::kRefused);
}

TEST_CASE("tls: files are read by path and content, and the last good ones stay") {
  SecureServer secure;
  const auto next = test::TestCertificate::authority("next");
  for (const char* folder : {"one", "two"}) std::filesystem::create_directory(secure.folder.path(folder));
  secure.folder.write("one/ca", secure.ca.pem());
  secure.folder.write("two/ca", next.pem());
  std::filesystem::create_directory_symlink("one", secure.folder.path("data"));
  secure.own.trusted.path = secure.folder.path("data/ca");
  secure.start();
  const TlsSettings old_client = secure.settings("old"), new_client = secure.settings("new", next.issue("new"));
  SteppedClient stays(secure.load(old_client));
  CHECK(stays.ask(secure.url) == "old");
  std::filesystem::remove(secure.folder.path("data"));
  std::filesystem::create_directory_symlink("two", secure.folder.path("data"));
  for (const std::string& broken :
       {next.pem(), std::string(), secure.ca.pem() + next.pem().substr(0, 99), next.key_pem()}) {
    secure.folder.write("two/ca", broken);
    CHECK(who(secure, new_client) == "new");
    CHECK(who(secure, old_client).contains("unknown certificate authority"));
  }
  CHECK(secure.log.count("last good content stays in force") == 3);
  CHECK(stays.ask(secure.url) == "old");
  CHECK_FALSE(secure.security.tls->file_states().at(1).usable);
  secure.folder.write("two/ca", next.pem());
  CHECK(secure.security.tls->file_states().at(1).usable);

  const auto renewed = secure.ca.issue_as({.names = {"server"}, .last_day = 90});
  const std::int64_t before = secure.security.tls->expiries().at(0).not_after_seconds;
  secure.settings("server", renewed);
  CHECK(secure.security.tls->expiries().at(0).not_after_seconds >= before + 60L * 86400);
}

TEST_CASE("tls: a block that was broken at the start gets a warning, and does not hold up a renewal") {
  TestAuthority authority;
  const TlsSettings settings = authority.settings("own");
  const auto renew = [&](long days, const std::string& more) {
    const auto own = authority.ca.issue_as({.names = {"own"}, .last_day = days});
    authority.folder.write("own", own.key_pem() + own.pem() + " " + authority.ca.pem() + more);
  };
  renew(10, "");
  const auto tls = authority.load(settings);
  CHECK(authority.log.count("has blanks or other text before BEGIN") == 1);
  const std::int64_t first = tls->expiries().at(0).not_after_seconds;
  renew(20, authority.ca.pem().substr(0, 99));
  CHECK(tls->expiries().at(0).not_after_seconds == first);
  CHECK_FALSE(tls->file_states().at(0).usable);
  renew(20, "");
  CHECK(tls->expiries().at(0).not_after_seconds > first);
  CHECK(tls->file_states().at(0).usable);
}

TEST_CASE("tls: unusable files are refused with their flag") {
  TestAuthority authority;
  const auto error_with_key = [&](const std::string& path) {
    TlsSettings settings = authority.settings("own");
    settings.key.path = path;
    return Tls::load(settings, authority.log).error().message();
  };
  CHECK(error_with_key("").contains("--cert and --key must both be present"));
  CHECK(error_with_key(authority.trusted).contains("no complete PEM block with a private key"));
  CHECK(error_with_key(authority.settings("other").key.path).contains("does not match"));
  REQUIRE(::mkfifo(authority.folder.path("pipe").c_str(), 0600) == 0);
  CHECK(error_with_key(authority.folder.path("pipe")).ends_with("/pipe): it is a pipe to which nobody writes"));
}

TEST_CASE("tls: requests that wait in the stream are served, also after a pause") {
  SecureServer secure;
  secure.start();
  const RawTlsClient client(secure);
  std::string requests;
  for (int i = 0; i < 1000; ++i) requests += "GET /who HTTP/1.1\r\nHost: x\r\n\r\n";
  secure.server.io.pause_reading();
  client.send(requests + "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 8\r\n\r\nthe last");
  secure.server.io.resume_reading();
  CHECK(client.receives("the last"));
}

TEST_CASE("tls: a client that reads nothing loses its connection") {
  SecureServer secure;
  secure.server.limits.write_timeout = 300ms;
  secure.start();
  const RawTlsClient client(secure, 4096);
  client.send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 12000000\r\n\r\n" + std::string(12'000'000, 'x'));
  CHECK(eventually([&] { return secure.server.listener->stats().open_connections == 0; }));
}

TEST_CASE("tls: keys may be updated, but not without end") {
  SecureServer secure;
  secure.start();
  const RawTlsClient client(secure);
  const auto is_served_after = [&client](int updates) {
    for (int i = 0; i < updates; ++i) {
      SSL_key_update(client.ssl.get(), SSL_KEY_UPDATE_REQUESTED);
      SSL_do_handshake(client.ssl.get());
    }
    client.send("GET /who HTTP/1.1\r\nHost: x\r\n\r\n");
    return client.receives("raw");
  };
  for (int i = 0; i < 10; ++i) CHECK(is_served_after(5));
  CHECK_FALSE(is_served_after(100));
  ERR_clear_error();
}

TEST_CASE("tls: handshakes have a deadline") {
  SecureServer secure;
  secure.server.limits.handshake_timeout = 100ms;
  secure.start();
  TestSocket silent(secure.server.port()), stalled(secure.server.port());
  stalled.send("\x16\x03");
  for (TestSocket* socket : {&silent, &stalled}) {
    socket->receive_all();
    CHECK(socket->ended());
  }
  CHECK(secure.log.count("in time") == 2);
}

TEST_CASE("tls: stalled handshakes make room for an honest one, and a stop closes them") {
  SecureServer secure;
  secure.server.limits.max_handshakes = 2;
  secure.server.limits.handshake_timeout = 1h;
  secure.server.limits.handshake_patience = 500ms;
  secure.start();
  std::list<TestSocket> crowd;
  for (int i = 0; i < 100; ++i) {
    TestSocket& socket = crowd.emplace_back(secure.server.port());
    if (i % 2 == 0) socket.send("\x16\x03");
  }
  CHECK(who(secure, secure.settings("alice")) == "alice");
  CHECK(secure.log.count("too many others waited") > 0);
  CHECK(secure.server.listener->stats().open_connections > 50);
  secure.server.stop();
  crowd.back().receive_all();
  CHECK(crowd.back().ended());
}

TEST_CASE("tls: either side may give up at any step") {
  SecureServer secure;
  secure.security.check_address = true;
  secure.start();
  const TlsSettings by_name = secure.settings("alice", secure.ca.issue("alice", "DNS:localhost"));
  for (int turns = 0; turns < 40; ++turns) {
    SteppedClient(secure.load(by_name)).begin_and_give_up(secure.url, turns / 2);
    if (turns % 2 == 0) secure.server.listener->disconnect();
  }
  CHECK(eventually([&] { return secure.server.listener->stats().open_connections == 0; }));
  CHECK(who(secure, by_name) == "alice");
}

TEST_CASE("handshake pool: urgent and begun steps go first, and neither old nor new ones starve") {
  HandshakePool pool(1);
  std::promise<void> busy, go, done;
  std::string order;
  pool.run({&pool, false, true, [&] {
              busy.set_value();
              go.get_future().wait();
            }});
  busy.get_future().wait();
  const auto add = [&](char name, bool urgent, bool begun) {
    pool.run({&pool, urgent, begun, [&, name] {
                if ((order += name).size() == 6) done.set_value();
              }});
  };
  add('n', false, false);
  add('b', false, true);
  for (const char name : {'1', '2', '3', '4'}) add(name, true, false);
  go.set_value();
  done.get_future().wait();
  CHECK(order == "1b4n32");
}

TEST_CASE("failure log: a flood of one cause does not hide another") {
  FailureLog log;
  const base::Instant start(1h);
  int lines = 0;
  for (int i = 0; i < 1000; ++i) lines += log.admit("flood", start) ? 1 : 0;
  CHECK(lines == 5);
  CHECK(log.admit("rare", start) == 995u);
  CHECK(log.admit("flood", start + 10s) == 0u);
  for (int i = 0; i < 1000; ++i) lines += log.admit(std::to_string(i), start + 10s) ? 1 : 0;
  CHECK(lines < 120);
}

}  // namespace
}  // namespace etcdpp::net
