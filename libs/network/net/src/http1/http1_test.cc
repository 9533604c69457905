#include <mutex>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

#include "http1_session.h"
#include "test_client.h"
#include "test_server.h"

using namespace etcdpp;
using namespace etcdpp::net;
using namespace std::chrono_literals;

namespace {

struct HttpFixture : TestServer {
  HttpFixture() : TestServer(1) {
    grpc.unary("/t.T/Echo", [](CallRef call, std::string_view message) { call->reply(std::string(message)); });
    http.handle("/echo", [](HttpExchangePtr exchange) {
      const HttpRequest& request = exchange->request();
      std::string body = request.method + " " + request.path + " " + request.query + " " + std::string(request.header("x-test")) + " " + request.body;
      exchange->respond(HttpResponse::text(200, std::move(body)));
    });
    http.handle("/tree/", [](HttpExchangePtr exchange) { exchange->respond(HttpResponse::text(200, "tree " + exchange->request().path)); });
    http.handle("/later", [this](HttpExchangePtr exchange) {
      std::lock_guard lock(mutex);
      held.push_back(std::move(exchange));
    });
    http.handle("/wait", [this](HttpExchangePtr exchange) {
      exchange->close_at_end_of_input();
      std::lock_guard lock(mutex);
      held.push_back(std::move(exchange));
    });
    http.handle("/drop", [](HttpExchangePtr) {});
    http.handle("/stream", [](HttpExchangePtr exchange) {
      exchange->begin(200, {{"Content-Type", "text/plain"}});
      exchange->write("one");
      exchange->write("");
      exchange->write(std::string(20, '2'));
      exchange->end();
    });
    http.set_common_headers([](const HttpRequest&) { return HttpHeaders{{"Access-Control-Allow-Origin", "*"}}; });
    limits.max_http1_header = 2000;
    limits.max_http1_body = 5000;
    start();
  }
  /// Sends a request, and returns everything that arrives until the server closes the connection or sends nothing for a
  /// while.
  std::string ask(const std::string& bytes, bool until_close = false) {
    TestSocket socket(port());
    socket.send(bytes);
    if (until_close) {
      std::string got = socket.receive_all(5000);
      CHECK(socket.ended());
      return got;
    }
    std::string got = socket.receive(5000);
    for (std::string more; !(more = socket.receive(50)).empty();) got += more;
    return got;
  }
  std::mutex mutex;
  std::vector<HttpExchangePtr> held;
};

std::string first_line(const std::string& text) { return text.substr(0, text.find("\r\n")); }
std::string body_of(const std::string& text) {
  const auto at = text.find("\r\n\r\n");
  return at == std::string::npos ? "" : text.substr(at + 4);
}
int count_of(const std::string& text, const std::string& what) {
  int n = 0;
  for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + 1)) ++n;
  return n;
}

}  // namespace

TEST_CASE("http1: requests are answered on the port of gRPC") {
  HttpFixture server;
  const std::string answer = server.ask("GET /echo?a=1&b HTTP/1.1\r\nHost: x\r\nX-Test: yes\r\n\r\n");
  CHECK(first_line(answer) == "HTTP/1.1 200 OK");
  CHECK(answer.find("\r\nContent-Length: 20\r\n") != std::string::npos);
  CHECK(answer.find("\r\nDate: ") != std::string::npos);
  CHECK(body_of(answer) == "GET /echo a=1&b yes ");
  CHECK(body_of(server.ask("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello")).ends_with(" hello"));
  CHECK(body_of(server.ask("POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nhel\r\n2\r\nlo\r\n0\r\n\r\n")).ends_with(" hello"));
  CHECK(body_of(server.ask("GET /tree/a%20b/c HTTP/1.1\r\nHost: x\r\n\r\n")) == "tree /tree/a b/c");
  const std::string unknown = server.ask("GET /nowhere HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(first_line(unknown) == "HTTP/1.1 404 Not Found");
  CHECK(body_of(unknown) == "404 page not found\n");
  CHECK(count_of(unknown, "Access-Control-Allow-Origin: *\r\n") == 1);
  CHECK(first_line(server.ask("GET /drop HTTP/1.1\r\nHost: x\r\n\r\n")) == "HTTP/1.1 500 Internal Server Error");
  const std::string head = server.ask("HEAD /echo HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(head.find("Content-Length: 13") != std::string::npos);
  CHECK(body_of(head).empty());
  TestClient client(server.port());
  CHECK(client.call("/t.T/Echo", "both").grpc_status() == "0");
}

TEST_CASE("http1: connections are kept, pipelined requests answered in order, closed when asked") {
  HttpFixture server;
  const std::string get = "GET /echo HTTP/1.1\r\nHost: x\r\n\r\n";
  CHECK(count_of(server.ask(get + get + "\r\n" + get), "HTTP/1.1 200 OK") == 3);
  const std::string closed = server.ask(get + "GET /echo HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" + get, true);
  CHECK(count_of(closed, "HTTP/1.1 200 OK") == 2);
  CHECK(count_of(closed, "Connection: close") == 1);
  CHECK(first_line(server.ask("GET /echo HTTP/1.0\r\n\r\n", true)) == "HTTP/1.0 200 OK");
  TestSocket socket(server.port());
  for (int i = 0; i < 3; ++i) {
    socket.send(get);
    CHECK(first_line(socket.receive(5000)) == "HTTP/1.1 200 OK");
  }
  // If a client closes its sending side after the request, it still gets the response.
  TestSocket half(server.port());
  half.send("GET /later HTTP/1.1\r\nHost: x\r\n\r\n");
  half.shutdown_write();
  CHECK(eventually([&] {
    std::lock_guard lock(server.mutex);
    return server.held.size() == 1;
  }));
  server.in_thread(0, [&] { std::exchange(server.held, {})[0]->respond(HttpResponse::json(200, "{\"late\":1}")); });
  CHECK(body_of(half.receive_all(5000)) == "{\"late\":1}");
}

TEST_CASE("http1: a request that waits without a limit ends with the input of its client") {
  std::string requests = "GET /wait HTTP/1.1\r\nHost: x\r\n\r\n";
  SUBCASE("it is alone") {}
  SUBCASE("an empty line follows it") { requests += "\r\n"; }
  SUBCASE("it follows another one") { requests.insert(0, "GET /echo HTTP/1.1\r\nHost: x\r\n\r\n"); }
  HttpFixture server;
  TestSocket socket(server.port());
  socket.send(requests);
  socket.shutdown_write();
  CHECK(eventually([&] {
    bool closed = false;
    server.in_thread(0, [&] { closed = !server.held.empty() && server.held[0]->closed(); });
    return closed;
  }));
}

TEST_CASE("http1: answers may come later and from elsewhere, or never be wanted") {
  HttpFixture server;
  TestSocket socket(server.port());
  socket.send("GET /later HTTP/1.1\r\nHost: x\r\n\r\nGET /echo HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(eventually([&] {
    std::lock_guard lock(server.mutex);
    return server.held.size() == 1;
  }));
  CHECK(socket.receive(30).empty());
  server.in_thread(0, [&] { server.held[0]->respond(HttpResponse::text(200, "later\n")); });
  std::string got;
  while (count_of(got, "HTTP/1.1 200") < 2 && !socket.ended()) got += socket.receive(1000);
  CHECK(got.find("later\n") < got.find("GET /echo"));
  {
    std::lock_guard lock(server.mutex);
    server.held.clear();  // this happens in another thread
  }
  {
    TestSocket gone(server.port());
    gone.send("GET /later HTTP/1.1\r\nHost: x\r\n\r\n");
    CHECK(eventually([&] {
      std::lock_guard lock(server.mutex);
      return server.held.size() == 1;
    }));
  }
  server.in_thread(0, [&] {
    server.held[0]->respond(HttpResponse::text(200, "nobody"));
    server.held.clear();
  });
}

TEST_CASE("http1: streamed answers are chunked, or end with the connection for HTTP/1.0") {
  HttpFixture server;
  CHECK(body_of(server.ask("GET /stream HTTP/1.1\r\nHost: x\r\n\r\n")) == "3\r\none\r\n14\r\n22222222222222222222\r\n0\r\n\r\n");
  CHECK(body_of(server.ask("GET /stream HTTP/1.0\r\n\r\n", true)) == "one22222222222222222222");
}

TEST_CASE("http1: bad requests get their status and the connection is closed") {
  HttpFixture server;
  const auto status = [&](const std::string& bytes) { return first_line(server.ask(bytes, true)); };
  CHECK(status("NONSENSE\r\n\r\n") == "HTTP/1.1 400 Bad Request");
  CHECK(body_of(server.ask("GET /echo HTTP/1.1\r\n\r\n", true)) == "400 Bad Request: missing required Host header");
  CHECK(status("GET /echo HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n") == "HTTP/1.1 400 Bad Request");
  CHECK(status("GET /echo HTTP/9.1\r\nHost: a\r\n\r\n").starts_with("HTTP/1.1 "));
  CHECK(status("GET /%zz HTTP/1.1\r\nHost: a\r\n\r\n") == "HTTP/1.1 400 Bad Request");
  CHECK(status("GET /echo HTTP/1.1\r\nHost: a\r\nX: " + std::string(3000, 'x') + "\r\n\r\n") == "HTTP/1.1 431 Request Header Fields Too Large");
  CHECK(status("POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 6000\r\n\r\n" + std::string(6000, 'x')) == "HTTP/1.1 413 Request Entity Too Large");
}

TEST_CASE("http1: what two parsers may read differently is refused, and the connection is closed") {
  HttpFixture server;
  const std::string post = "POST /echo HTTP/1.1\r\nHost: a\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n";
  const std::string smuggled = "GET /echo HTTP/1.1\r\nHost: a\r\n\r\n";
  for (const std::string& bytes : {
           post + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", post + "Transfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n0\r\n\r\n",
           post + "Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello!", post + "Content-Length: 5\r\nContent-Length: 05\r\n\r\nhello",
           post + "Content-Length: -1\r\n\r\n", post + "Content-Length: +5\r\n\r\nhello", post + "Content-Length: 5, 5\r\n\r\nhello", post + "Content-Length: 0x5\r\n\r\nhello",
           post + "Content-Length : 5\r\n\r\nhello", post + "Content-Length:\r\n\r\n", post + "Content-\tLength: 5\r\n\r\nhello",
           post + "X: a\r\n Content-Length: 5\r\n\r\nhello", post + " Content-Length: 5\r\n\r\nhello", post + "Content-Length: 5\n\r\nhello", post + "X: a\rContent-Length: 5\r\n\r\nhello",
           post + std::string("X: a\0b\r\n\r\n", 10), post + "no colon\r\n\r\n", post + "X: a\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", post + "X: a\nUpgrade: websocket\r\n\r\n", std::string("GET  /echo HTTP/1.1\r\nHost: a\r\n\r\n"),
           std::string("GET /echo /x HTTP/1.1\r\nHost: a\r\n\r\n"), std::string("GET /echo\tx HTTP/1.1\r\nHost: a\r\n\r\n"), std::string("POST /echo HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
           chunked + "ffffffffffffffffff\r\nx", chunked + "3;x=\ny\r\nabc\r\n0\r\n\r\n", chunked + "3;x\ry\r\nabc\r\n0\r\n\r\n", chunked + "3 3\r\nabc\r\n0\r\n\r\n", chunked + "3\nabc\r\n0\r\n\r\n", chunked + "0x3\r\nabc\r\n0\r\n\r\n",
           chunked + "3\r\nabcd\r\n0\r\n\r\n", chunked + "\r\n", chunked + "0\r\n", chunked + "0\r\nX: y\n\n", chunked + "3;" + std::string(5000, 'x') + "\r\n"}) {
    CAPTURE(bytes);
    const std::string answer = server.ask(bytes + smuggled, true);
    CHECK(first_line(answer) == "HTTP/1.1 400 Bad Request");
    CHECK(count_of(answer, "HTTP/1.1 ") == 1);
  }
  // etcd answers codings other than chunked in this way. The end of such a body is unknown, so the body must not be
  // parsed as the next request.
  for (const char* coding : {"gzip", "gzip, chunked", "identity", "chunked, chunked", "xchunked"}) {
    const std::string answer = server.ask(post + "Transfer-Encoding: " + coding + "\r\n\r\n" + smuggled, true);
    CHECK(first_line(answer) == "HTTP/1.1 501 Not Implemented");
    CHECK(count_of(answer, "HTTP/1.1 ") == 1);
    CHECK(body_of(answer) == "Unsupported transfer encoding");
  }
}

TEST_CASE("http1: a request with bare line feeds, extensions of chunks or trailers is answered, but none behind it") {
  HttpFixture server;
  const std::string post = "POST /echo HTTP/1.1\r\nHost: a\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n";
  const std::string next = "GET /echo HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
  const std::pair<std::string, std::string> requests[] = {
      {"GET /echo HTTP/1.1\nHost: a\n\n", " "},
      {"GET /echo HTTP/1.1\r\nHost: a\r\n\n", " "},
      {"POST /echo HTTP/1.1\nHost: a\nContent-Length: 3\n\nabc", " abc"},
      {chunked + "3;x=\"y\"\r\nabc\r\n0\r\n\r\n", " abc"},
      {chunked + "3 \r\nabc\r\n0\r\n\r\n", " abc"},
      {chunked + "3\r\nabc\r\n0\r\nContent-Length: 5\r\nX: y\r\n\r\n", " abc"}};
  for (const auto& request : requests) {
    CAPTURE(request.first);
    const std::string answer = server.ask(request.first + next, true);
    CHECK(first_line(answer) == "HTTP/1.1 200 OK");
    CHECK(count_of(answer, "HTTP/1.1 ") == 1);
    CHECK(answer.ends_with(request.second));
  }
  // All parsers that accept these agree on their ends.
  for (const std::string& bytes : {post + "Content-Length: 3\r\nContent-Length: 3\r\n\r\nabc", chunked + "0000000000000003\r\nabc\r\n0\r\n\r\n"})
    CHECK(count_of(server.ask(bytes + next, true), "HTTP/1.1 200 OK") == 2);
  std::string endless = chunked + "0\r\n";
  for (int i = 0; i < 100; ++i) endless += "X: " + std::string(1000, 'y') + "\r\n";
  CHECK(first_line(server.ask(endless, true)) == "HTTP/1.1 400 Bad Request");
}

TEST_CASE("http1: the host's name and the target's form") {
  HttpFixture server;
  for (const char* host : {"a b", "a/b", "a@b", "a\\b", "\xc3\xa4"}) {
    CHECK(first_line(server.ask(std::string("GET /echo HTTP/1.1\r\nHost: ") + host + "\r\n\r\n", true)) == "HTTP/1.1 400 Bad Request: malformed Host header");
  }
  for (const char* host : {"", "[::1]:2379", "a.b-c_d:1"}) CHECK(first_line(server.ask(std::string("GET /echo HTTP/1.1\r\nHost:") + host + "\r\n\r\n")) == "HTTP/1.1 200 OK");
  CHECK(body_of(server.ask("GET http://elsewhere:1/echo?a=1 HTTP/1.1\r\nHost: x\r\n\r\n")) == "GET /echo a=1  ");
  CHECK(body_of(server.ask("GET HTTP://elsewhere/echo HTTP/1.1\r\nHost: x\r\n\r\n")) == "GET /echo   ");
  CHECK(first_line(server.ask("GET http://elsewhere?a=1 HTTP/1.1\r\nHost: x\r\n\r\n")) == "HTTP/1.1 404 Not Found");
  for (const char* target : {"echo", "*", "ftp://x/echo", "x:80"})
    CHECK(first_line(server.ask(std::string("GET ") + target + " HTTP/1.1\r\nHost: x\r\n\r\n", true)) == "HTTP/1.1 400 Bad Request");
}

TEST_CASE("http1: a client that waits for 100 Continue gets it") {
  HttpFixture server;
  TestSocket socket(server.port());
  socket.send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n");
  CHECK(socket.receive(5000) == "HTTP/1.1 100 Continue\r\n\r\n");
  socket.send("hello");
  CHECK(body_of(socket.receive(5000)).ends_with(" hello"));
}

TEST_CASE("http1: bytes one by one, and mutated requests") {
  HttpFixture server;
  const std::string request = "POST /echo?x=%41 HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nExpect: nothing\r\n\r\nabcGET /tree/ HTTP/1.1\r\nHost: y\r\n\r\n";
  {
    TestSocket socket(server.port());
    for (const char c : request) socket.send(std::string_view(&c, 1));
    std::string got;
    while (count_of(got, "HTTP/1.1 200") < 2 && !socket.ended()) got += socket.receive(1000);
    CHECK(count_of(got, "HTTP/1.1 200") == 2);
  }
  base::Random random(99);
  for (int round = 0; round < 600; ++round) {
    std::string bytes = request;
    for (std::uint64_t i = 0, n = 1 + random.below(5); i < n; ++i) {
      const std::size_t at = random.below(bytes.size());
      if (random.one_in(3)) bytes.erase(at, random.below(10));
      else bytes[at] = static_cast<char>(random.next());
      if (bytes.empty()) bytes = "x";
    }
    TestSocket socket(server.port());
    socket.send(bytes);
    socket.shutdown_write();
    if (round % 20 == 0) socket.receive(5);
  }
  CHECK(eventually([&] { return server.listener->stats().open_connections == 0; }));
  CHECK(first_line(server.ask("GET /echo HTTP/1.1\r\nHost: x\r\n\r\n")) == "HTTP/1.1 200 OK");
}

TEST_CASE("http1: query parameters") {
  HttpRequest request;
  request.query = "serializable=true&exclude=NOSPACE&exclude=COR%52UPT&x+y=a+b&flag";
  CHECK(request.query_values("serializable") == std::vector<std::string>{"true"});
  CHECK(request.query_values("exclude") == std::vector<std::string>{"NOSPACE", "CORRUPT"});
  CHECK(request.query_values("x y") == std::vector<std::string>{"a b"});
  CHECK(request.query_values("flag") == std::vector<std::string>{""});
  CHECK(request.query_values("none").empty());
}

TEST_CASE("http1: whether a client takes gzip") {
  const auto accepts = [](const std::string& codings) {
    HttpRequest request;
    request.headers = {{"Accept-Encoding", codings}};
    return request.accepts_gzip();
  };
  CHECK(accepts("gzip"));
  CHECK(accepts("deflate, GZIP;q=0.5"));
  CHECK(accepts("br , gzip"));
  CHECK(!accepts("gzip;q=0"));
  CHECK(!accepts("gzip; q=0.000, br"));
  CHECK(!accepts("xgzip"));
  CHECK(!accepts(""));
}

namespace {

/// These sessions have no sockets, so that the test controls who has read what.
struct SessionFixture {
  SessionFixture() {
    io.step({});
    http.handle("/large", [this](HttpExchangePtr exchange) {
      ++asked;
      exchange->respond({200, {}, "head ", base::SharedBytes(std::string(200'000, 'x'))});
    });
    http.handle("/body", [this](HttpExchangePtr exchange) { exchange->respond(HttpResponse::text(200, std::to_string(exchange->request().body.size()))); });
  }
  std::string read(Http1Session& session) {
    OutBuffer out(50'000);
    session.fill(out);
    session.after_fill();
    return std::string(out.view());
  }

  base::ManualClock clock;
  IoThread io{0, clock};
  ThreadState& thread = io.local<ThreadState>();
  TestHost host{io};
  HttpServer http;
  Limits limits;
  int asked = 0;
};

}  // namespace

TEST_CASE("http1: a client that asks without reading is answered no further, and everything in order once it reads") {
  SessionFixture fixture;
  Http1Session session(fixture.host, fixture.thread, fixture.http, fixture.limits);
  std::string requests;
  for (int i = 0; i < 50; ++i) requests += "GET /large HTTP/1.1\r\nHost: x\r\n\r\n";
  session.on_read(requests);
  CHECK(fixture.asked == 1);
  CHECK(!session.wants_read());
  std::string all;
  for (int i = 0; i < 50 * 5 && count_of(all, "HTTP/1.1 200") < 50; ++i) {
    all += fixture.read(session);
    REQUIRE(fixture.asked <= count_of(all, "HTTP/1.1 200") + 1);
    REQUIRE(session.unread_bytes() < 250'000);
  }
  while (session.unread_bytes() > 0) all += fixture.read(session);
  CHECK(fixture.asked == 50);
  CHECK(count_of(all, "head ") == 50);
  CHECK(all.size() > 50u * 200'000);
  CHECK(session.wants_read());
}

TEST_CASE("http1: half bodies share the memory for half messages with everybody, and end when they do not come") {
  SessionFixture fixture;
  fixture.limits.receive_budget_per_connection = fixture.limits.receive_budget_per_thread = 100'000;
  Http1Session first(fixture.host, fixture.thread, fixture.http, fixture.limits);
  Http1Session second(fixture.host, fixture.thread, fixture.http, fixture.limits);
  const std::string post = "POST /body HTTP/1.1\r\nHost: x\r\nContent-Length: 80000\r\n\r\n";
  first.on_read(post + std::string(10'000, 'b'));
  second.on_read(post + "b");
  CHECK(first.wants_read());
  CHECK(!second.wants_read());
  first.on_read(std::string(70'000, 'b'));
  CHECK(fixture.read(first).ends_with("80000"));
  fixture.read(second);
  CHECK(second.wants_read());
  fixture.clock.advance(fixture.limits.message_timeout);
  fixture.io.step({});
  second.check_time(fixture.io.now());
  CHECK(second.over());
  CHECK(!first.over());
}

TEST_CASE("http1: headers that trickle on many connections are refused when they fill the memory for requests") {
  SessionFixture fixture;
  fixture.limits.held_requests_per_thread = 200'000;
  fixture.limits.least_held_requests = 5'000;
  std::vector<std::unique_ptr<Http1Session>> sessions;
  std::size_t refused = 0;
  for (int i = 0; i < 100; ++i) {
    sessions.push_back(std::make_unique<Http1Session>(fixture.host, fixture.thread, fixture.http, fixture.limits));
    sessions.back()->on_read("GET /body HTTP/1.1\r\nHost: x\r\nX: " + std::string(i == 99 ? 1'000 : 20'000, 'x'));
    refused += first_line(fixture.read(*sessions.back())).contains("503");
  }
  CHECK(refused >= 85);
  CHECK(refused < 99);
  CHECK(sessions.back()->wants_read());  // it holds little memory
}
