#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/net/http_client.h>

#include "http1_response_parser.h"
#include "test_server.h"

using namespace etcdpp;
using namespace etcdpp::net;
using namespace std::chrono_literals;

namespace {

/// The events of one call. The thread of the client writes them, and the test waits for them.
struct Answer {
  unsigned status = 0;
  HttpHeaders headers;
  std::string body;
  std::string failure;
  bool done = false;

  std::string header(std::string_view name) const {
    for (const auto& [key, value] : headers) {
      if (key == name) return value;
    }
    return {};
  }
};

class AskingClient;

/// A call that ends itself.
class Asked final : public HttpClientHandler {
 public:
  explicit Asked(AskingClient& owner) : owner_(owner) {}
  void on_head(unsigned status, const HttpHeaders& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(const std::string& why) override;
  void on_writable() override {
    if (writable) writable();
  }

  std::unique_ptr<HttpClientCall> call;
  std::function<void()> writable;
  Answer answer;  // guarded by the mutex of the owner

 private:
  AskingClient& owner_;
};

/// A client in the first thread of a server.
class AskingClient {
 public:
  explicit AskingClient(TestServer& server) : server_(server) {
    server_.in_thread(0, [this] { client.emplace(server_.io[0]); });
  }
  ~AskingClient() {
    server_.in_thread(0, [this] {
      asked_.clear();
      client.reset();
    });
  }

  Asked& begin(const std::string& url, OutgoingRequest request) {
    return server_.in_thread(0, [&]() -> std::reference_wrapper<Asked> {
      asked_.push_back(std::make_unique<Asked>(*this));
      Asked& asked = *asked_.back();
      asked.call = client->send(url, std::move(request), asked);
      return asked;
    });
  }
  Answer wait(Asked& asked) {
    std::unique_lock lock(mutex);
    REQUIRE(changed.wait_for(lock, 20s, [&] { return asked.answer.done; }));
    return asked.answer;
  }
  bool wait_for_body(Asked& asked, std::size_t bytes) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, 10s, [&] { return asked.answer.body.size() >= bytes; });
  }
  Answer ask(const std::string& url, OutgoingRequest request = {}) { return wait(begin(url, std::move(request))); }

 private:
  TestServer& server_;
  std::vector<std::unique_ptr<Asked>> asked_;

 public:
  std::optional<HttpClient> client;  // everything happens in its thread
  std::mutex mutex;
  std::condition_variable changed;
};

void Asked::on_head(unsigned status, const HttpHeaders& headers) {
  std::lock_guard lock(owner_.mutex);
  CHECK(answer.status == 0);
  answer.status = status;
  answer.headers = headers;
  owner_.changed.notify_all();
}
void Asked::on_body(std::string_view bytes) {
  std::lock_guard lock(owner_.mutex);
  answer.body.append(bytes);
  owner_.changed.notify_all();
}
void Asked::on_end() {
  call.reset();
  std::lock_guard lock(owner_.mutex);
  CHECK(!answer.done);
  answer.done = true;
  owner_.changed.notify_all();
}
void Asked::on_failed(const std::string& why) {
  call.reset();
  std::lock_guard lock(owner_.mutex);
  CHECK(!answer.done);
  answer.failure = why;
  answer.done = true;
  owner_.changed.notify_all();
}

/// A server that does what the test says with each connection, one after the other.
class OddServer {
 public:
  class Peer {
   public:
    explicit Peer(int fd) : fd_(fd) {}
    ~Peer() { ::close(fd_); }
    /// Returns what has arrived when `end` is in it, or at the end of the stream.
    std::string read_until(std::string_view end = "\r\n\r\n") {
      std::string got;
      char buffer[4096];
      while (!got.contains(end)) {
        const ssize_t n = ::recv(fd_, buffer, sizeof buffer, 0);
        if (n <= 0) break;
        got.append(buffer, static_cast<std::size_t>(n));
      }
      return got;
    }
    void send(std::string_view bytes) {
      while (!bytes.empty()) {
        const ssize_t n = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (n <= 0) return;
        bytes.remove_prefix(static_cast<std::size_t>(n));
      }
    }
    /// The client gets a reset instead of the end of the stream.
    void reset() {
      const linger at_once{1, 0};
      ::setsockopt(fd_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    }

   private:
    const int fd_;
  };

  explicit OddServer(std::function<void(Peer&, int number)> serve) {
    fd_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(::bind(fd_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(::listen(fd_, 16) == 0);
    ::getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size);
    url = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this, serve = std::move(serve)] {
      for (int fd; (fd = ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        Peer peer(fd);
        serve(peer, ++connections);
      }
    });
  }
  ~OddServer() {
    ::shutdown(fd_, SHUT_RDWR);
    thread_.join();
    ::close(fd_);
  }

  std::string url;
  std::atomic<int> connections = 0;

 private:
  int fd_ = -1;
  std::thread thread_;
};

struct ClientFixture : TestServer {
  ClientFixture() {
    http.handle("/echo", [](HttpExchangePtr exchange) {
      const HttpRequest& request = exchange->request();
      std::string body = request.method + " " + std::string(request.header("host")) + " " + std::string(request.header("x-test")) + " " + request.body;
      exchange->respond({200, {{"X-Answer", "yes"}}, std::move(body), {}});
    });
    http.handle("/stream", [this](HttpExchangePtr exchange) {
      exchange->begin(200, {});
      std::lock_guard lock(mutex);
      stream = std::move(exchange);
    });
    start();
    url = "http://" + listener->address();
    client.emplace(*this);
  }
  ~ClientFixture() {
    client.reset();
    stream.reset();
  }
  /// Waits until the client's request has arrived, and runs `work` in the thread of its connection.
  void with_stream(const std::function<void(HttpExchange&)>& work) {
    REQUIRE(eventually([&] {
      std::lock_guard lock(mutex);
      return stream != nullptr;
    }));
    std::promise<void> done;
    stream->executor().post([&] {
      work(*stream);
      done.set_value();
    });
    done.get_future().get();
  }
  std::size_t accepted() const { return listener->stats().accepted; }

  std::string url;
  std::mutex mutex;
  HttpExchangePtr stream;
  std::optional<AskingClient> client;
};

OutgoingRequest post(std::string target, std::string body) {
  OutgoingRequest request;
  request.method = "POST";
  request.target = std::move(target);
  request.body = std::move(body);
  return request;
}

}  // namespace

TEST_CASE("http client: requests over one kept connection") {
  ClientFixture server;
  const Answer first = server.client->ask(server.url, {.target = "/echo", .headers = {{"X-Test", "a b"}}});
  CHECK(first.failure.empty());
  CHECK(first.status == 200);
  CHECK(first.header("X-Answer") == "yes");
  CHECK(first.body == "GET " + server.listener->address() + " a b ");
  for (int i = 0; i < 20; ++i) CHECK(server.client->ask(server.url + "/", post("/echo", std::to_string(i))).body.ends_with(" " + std::to_string(i)));
  OutgoingRequest shared = post("/echo", "begin ");
  const base::SharedBytes whole(std::string(100'000, 's'));
  shared.shared = {SharedPiece(whole), SharedPiece(whole, whole.view().substr(0, 3)), SharedPiece(base::SharedBytes(std::string_view(" end")))};
  CHECK(server.client->ask(server.url, shared).body.ends_with(" begin " + std::string(100'003, 's') + " end"));
  const Answer head = server.client->ask(server.url, {.method = "HEAD", .target = "/echo"});
  CHECK(head.header("Content-Length") != "");
  CHECK(head.body.empty());
  CHECK(server.client->ask(server.url, {.target = "/nowhere"}).status == 404);
  CHECK(server.accepted() == 1);
}

TEST_CASE("http client: many requests at the same time, of which some connections are kept") {
  ClientFixture server;
  std::vector<Asked*> all;
  for (int i = 0; i < 50; ++i) all.push_back(&server.client->begin(server.url, post("/echo", std::to_string(i))));
  for (int i = 0; i < 50; ++i) CHECK(server.client->wait(*all[static_cast<std::size_t>(i)]).body.ends_with(" " + std::to_string(i)));
  CHECK(eventually([&] { return server.listener->stats().open_connections <= HttpClient::kMostIdle; }));
}

TEST_CASE("http client: a name is looked up") {
  ClientFixture server;
  const Answer named = server.client->ask("http://localhost:" + std::to_string(server.port()), {.target = "/echo"});
  CHECK(named.failure == "");
  CHECK(named.body.starts_with("GET localhost:"));
  OutgoingRequest request;
  request.timeouts.connect = 500ms;
  CHECK(server.client->ask("http://no-such-host.invalid:1", request).failure.starts_with("lookup of no-such-host.invalid: "));
}

TEST_CASE("http client: arguments that are malformed fail later, like everything else") {
  ClientFixture server;
  for (const char* url : {"", "https://127.0.0.1:1", "http://127.0.0.1", "http://127.0.0.1:99999", "http://:1", "http://a b:1", "http://a\r\nb:1", "http://a/b:1"}) {
    CAPTURE(url);
    CHECK(server.client->ask(url).failure != "");
  }
  CHECK(server.client->ask(server.url, {.target = "/a b"}).failure != "");
  CHECK(server.client->ask(server.url, {.headers = {{"X", "a\r\nY: b"}}}).failure != "");
  CHECK(server.accepted() == 0);
}

TEST_CASE("http client: nobody listens") {
  ClientFixture server;
  std::string url;
  { url = OddServer([](OddServer::Peer&, int) {}).url; }
  CHECK(server.client->ask(url).failure == HttpClient::kRefused);
}

TEST_CASE("http client: a response that never ends, with pieces that are shared") {
  ClientFixture server;
  Asked& asked = server.client->begin(server.url, {.target = "/stream"});
  std::string expected;
  const base::SharedBytes shared(std::string(5000, 'e'));
  for (int i = 0; i < 200; ++i) {
    const std::string text = "message " + std::to_string(i) + ";";
    server.with_stream([&](HttpExchange& exchange) {
      exchange.write(text);
      exchange.write(SharedPiece(shared));
      exchange.write(SharedPiece(shared, shared.view().substr(0, 7)));
      exchange.write(SharedPiece(base::SharedBytes()));
    });
    expected += text + std::string(5007, 'e');
    if (i % 50 == 0) CHECK(server.client->wait_for_body(asked, expected.size()));
  }
  server.with_stream([](HttpExchange& exchange) { exchange.end(); });
  CHECK(server.client->wait(asked).body == expected);
  CHECK(server.client->ask(server.url, {.target = "/echo"}).status == 200);
  CHECK(server.accepted() == 1);
}

TEST_CASE("http client: who does not read stops the server, and gets everything afterwards") {
  ClientFixture server;
  Asked& asked = server.client->begin(server.url, {.target = "/stream"});
  const base::SharedBytes piece(std::string(100'000, 'p'));
  std::size_t written = 0;
  const auto write = [&](HttpExchange& exchange) {
    while (exchange.pending_send_bytes() < 200'000 && written < 400 * piece.size()) {
      exchange.write(SharedPiece(piece));
      written += piece.size();
    }
  };
  server.in_thread(0, [&] { asked.call->pause_reading(true); });
  server.with_stream([&](HttpExchange& exchange) {
    exchange.set_on_writable(100'000, [&] { write(*server.stream); });
    write(exchange);
  });
  std::this_thread::sleep_for(300ms);
  std::size_t before = 0;
  server.with_stream([&](HttpExchange&) { before = written; });
  CHECK(before < 400 * piece.size());
  CHECK(asked.answer.body.size() <= 2 * 64 * 1024);
  server.in_thread(0, [&] { asked.call->pause_reading(false); });
  CHECK(server.client->wait_for_body(asked, 400 * piece.size()));
  server.with_stream([](HttpExchange& exchange) { exchange.end(); });
  CHECK(server.client->wait(asked).body == std::string(400 * piece.size(), 'p'));
}

TEST_CASE("http client: a streamed request begins before there is a connection, and a streamed response answers it") {
  OddServer odd([](OddServer::Peer& peer, int) {
    const std::string got = peer.read_until("0\r\n\r\n");
    peer.send("HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(got.size()) + "\r\n\r\n" + got);
  });
  ClientFixture server;
  Asked& asked = server.client->begin(odd.url, {.method = "POST", .target = "/up", .streamed = true});
  server.in_thread(0, [&] {
    asked.call->write("one");
    asked.call->write("");
    asked.call->write(SharedPiece(base::SharedBytes(std::string(600, 's'))));
    asked.call->end();
    asked.call->write("late");
  });
  const std::string host = odd.url.substr(7);
  CHECK(server.client->wait(asked).body == "POST /up HTTP/1.1\r\nHost: " + host + "\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n258\r\n" + std::string(600, 's') + "\r\n0\r\n\r\n");
}

TEST_CASE("http client: a server that closes kept connections") {
  ClientFixture client;
  const std::string answer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
  SUBCASE("while they are idle") {
    OddServer odd([&](OddServer::Peer& peer, int) {
      peer.read_until();
      peer.send(answer);
    });
    for (int i = 0; i < 5; ++i) CHECK(client.client->ask(odd.url, post("/", "x")).body == "ok");
    CHECK(odd.connections == 5);
  }
  SUBCASE("while the next request is on its way, which is then sent again") {
    OddServer odd([&](OddServer::Peer& peer, int number) {
      peer.read_until();
      peer.send(answer);
      if (number == 1) peer.read_until("second");
    });
    CHECK(client.client->ask(odd.url, post("/", "first")).body == "ok");
    CHECK(client.client->ask(odd.url, post("/", "second")).body == "ok");
    CHECK(odd.connections == 2);
  }
  SUBCASE("while a request is on its way that must not arrive twice") {
    OddServer odd([&](OddServer::Peer& peer, int) {
      peer.read_until();
      peer.send(answer);
      peer.read_until("second");
    });
    CHECK(client.client->ask(odd.url, post("/", "first")).body == "ok");
    OutgoingRequest second = post("/", "second");
    second.once = true;
    CHECK(client.client->ask(odd.url, std::move(second)).failure == "the server closed the connection without an answer");
    CHECK(odd.connections == 1);
  }
  SUBCASE("always, so that the request fails") {
    OddServer odd([&](OddServer::Peer& peer, int number) {
      peer.read_until();
      if (number == 1) peer.send(answer);
      if (number == 1) peer.read_until("second");
    });
    CHECK(client.client->ask(odd.url, post("/", "first")).body == "ok");
    CHECK(client.client->ask(odd.url, post("/", "second")).failure == "the server closed the connection without an answer");
    CHECK(odd.connections == 2);
  }
  SUBCASE("in the middle of a response, which is not asked for again") {
    OddServer odd([&](OddServer::Peer& peer, int) {
      peer.read_until();
      peer.send(answer);
      peer.read_until("second");
      peer.send("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nha");
      peer.reset();
    });
    CHECK(client.client->ask(odd.url, post("/", "first")).body == "ok");
    const Answer half = client.client->ask(odd.url, post("/", "second"));
    CHECK(half.failure.contains("before the end of the response"));
    CHECK(odd.connections == 1);
  }
}

TEST_CASE("http client: a server that is too slow") {
  ClientFixture client;
  OddServer odd([&](OddServer::Peer& peer, int number) {
    if (number == 2) return std::this_thread::sleep_for(1s);
    peer.read_until();
    peer.send("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nha");
    peer.read_until("nothing");
  });
  OutgoingRequest request;
  request.timeouts.read = request.timeouts.write = 200ms;
  const Answer silent = client.client->ask(odd.url, request);
  CHECK(silent.body == "ha");
  CHECK(silent.failure == "read: the server sent nothing for 200 ms");
  request.shared.emplace_back(base::SharedBytes(std::string(30'000'000, 'x')));
  const std::string why = client.client->ask(odd.url, request).failure;
  CHECK((why == "write: the server accepted nothing for 200 ms" || why == "the server closed the connection without an answer"));
}

TEST_CASE("http client: an answer that comes before the end of the request") {
  ClientFixture client;
  OddServer odd([&](OddServer::Peer& peer, int) {
    peer.read_until();
    peer.send("HTTP/1.1 413 Request Entity Too Large\r\nContent-Length: 3\r\nConnection: close\r\n\r\nno\n");
    peer.read_until("never");
  });
  OutgoingRequest large = post("/", "");
  large.shared.emplace_back(base::SharedBytes(std::string(30'000'000, 'x')));
  const Answer refused = client.client->ask(odd.url, large);
  CHECK(refused.status == 413);
  CHECK(refused.body == "no\n");
}

TEST_CASE("http client: responses that are odd but valid") {
  ClientFixture client;
  const std::pair<const char*, const char*> cases[] = {
      {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early\r\nX: y\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "ok"},
      {"HTTP/1.1 200 OK\r\n\r\nup to the end", "up to the end"},
      {"HTTP/1.0 200 OK\r\n\r\nold", "old"},
      {"HTTP/1.1 200\r\ncontent-LENGTH:  2 \r\n\r\nok", "ok"},
      {"HTTP/1.1 204 No Content\r\nContent-Length: 5\r\n\r\n", ""},
      {"HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n0A\r\n0123456789\r\n1\r\n!\r\n0\r\n\r\n", "0123456789!"},
      {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;x\r\nab\r\n0\r\nX: y\r\n\r\n", "ab"},
      {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok and more", "ok"},
  };
  std::atomic<std::size_t> next = 0;
  std::atomic<bool> slowly = false;
  OddServer odd([&](OddServer::Peer& peer, int) {
    peer.read_until();
    const std::string_view bytes = cases[next].first;
    if (!slowly) return peer.send(bytes);
    for (const char& c : bytes) peer.send({&c, 1});
  });
  for (const bool mode : {false, true}) {
    slowly = mode;
    for (next = 0; next < std::size(cases); ++next) {
      CAPTURE(cases[next].first);
      const Answer answer = client.client->ask(odd.url);
      CHECK(answer.failure == "");
      CHECK(answer.body == cases[next].second);
    }
  }
}

TEST_CASE("http client: hostile responses fail with a reason") {
  ClientFixture client;
  const std::string ok = "HTTP/1.1 200 OK\r\n", chunked = ok + "Transfer-Encoding: chunked\r\n\r\n";
  std::string interim;
  for (int i = 0; i < 20; ++i) interim += "HTTP/1.1 100 Continue\r\n\r\n";
  const std::string cases[] = {
      "", "SSH-2.0-OpenSSH\r\n", "\r\n\r\n", "HTTP/2 200 OK\r\n\r\n", "HTTP/1.1 20 OK\r\n\r\n", "HTTP/1.1 2000 OK\r\n\r\n", "HTTP/1.1  200 OK\r\n\r\n", "HTTP/1.1 200 OK\n\n",
      "HTTP/1.1 101 Switching Protocols\r\n\r\n", interim + ok + "\r\n", ok + "no colon\r\n\r\n", ok + "X : y\r\n\r\n", ok + "X: a\r\n b\r\n\r\n", ok + std::string("X: a\0b\r\n\r\n", 10),
      ok + "Content-Length: -1\r\n\r\n", ok + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", ok + "Content-Length: 1x\r\n\r\na", ok + "Content-Length: 3\r\n\r\nab",
      ok + "Content-Length: 99999999999999999999999\r\n\r\nab", ok + "Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", ok + "Transfer-Encoding: gzip\r\n\r\nab",
      chunked + "x", chunked + "fffffffff\r\n", chunked + "-1\r\n", chunked + "\r\n", chunked + "2\r\nabc\r\n", chunked + "2;x\nab\r\n0\r\n\r\n", chunked + "2\r\nab\r\n0\r\nno colon\r\n\r\n", chunked + "2\r\nab\r\n",
      ok + "X: " + std::string(70'000, 'x') + "\r\n\r\n", std::string(100'000, 'y'), ok + std::string(100'000, 'z')};
  std::atomic<std::size_t> next = 0;
  OddServer odd([&](OddServer::Peer& peer, int) {
    peer.read_until();
    peer.send(cases[next]);
  });
  for (next = 0; next < std::size(cases); ++next) {
    CAPTURE(cases[next].substr(0, 200));
    CHECK(client.client->ask(odd.url).failure != "");
  }
}

TEST_CASE("http client: a call may be destroyed in any of its functions") {
  ClientFixture server;
  struct Leaving final : HttpClientHandler {
    void on_head(unsigned, const HttpHeaders&) override { leave(0); }
    void on_body(std::string_view) override { leave(1); }
    void on_end() override { leave(2); }
    void on_failed(const std::string&) override { leave(3); }
    void on_writable() override { leave(4); }
    void leave(int where) {
      CHECK(call);
      if (where != when && where != 2 && where != 3) return;
      call.reset();
      left = true;
    }
    std::unique_ptr<HttpClientCall> call;
    int when = 0;
    std::atomic<bool> left = false;
  };
  for (const int when : {0, 1, 2, 3, 4}) {
    CAPTURE(when);
    Leaving leaving;
    leaving.when = when;
    server.in_thread(0, [&] {
      OutgoingRequest request = post("/echo", "");
      request.streamed = when == 4;
      leaving.call = server.client->client->send(when == 3 ? "nonsense" : server.url, request, leaving);
      if (when == 4) leaving.call->write("x");
    });
    CHECK(eventually([&] { return leaving.left.load(); }));
    server.in_thread(0, [] {});
  }
  // Before anything has happened.
  server.in_thread(0, [&] {
    Leaving leaving;
    server.client->client->send(server.url, {}, leaving).reset();
    server.client->client->send("http://localhost:1", {}, leaving).reset();
    server.client->client->send("nonsense", {}, leaving).reset();
  });
  CHECK(server.client->ask(server.url, {.target = "/echo"}).status == 200);
}
