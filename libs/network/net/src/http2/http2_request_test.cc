#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include <doctest/doctest.h>

#include "http2_session.h"
#include "test_client.h"
#include "test_server.h"

using namespace etcdpp;
using namespace etcdpp::net;
using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t kNoError = 0, kProtocolError = 1, kRefusedStream = 7, kCancel = 8;

/// A server whose handlers know both protocols only as exchanges.
struct BothFixture : TestServer {
  BothFixture() : TestServer(1) {
    grpc.unary("/t.T/Echo", [](CallRef call, std::string_view message) { call->reply(std::string(message)); });
    http.set_common_headers([](const HttpRequest& request) { return HttpHeaders{{"X-Host", std::string(request.header("HOST"))}}; });
    http.set_interceptor([](const HttpRequest& request) {
      return request.method == "OPTIONS" ? std::optional(HttpResponse::text(200, "options\n")) : std::nullopt;
    });
    http.handle("/echo", [](HttpExchangePtr exchange) {
      const HttpRequest& request = exchange->request();
      exchange->respond(HttpResponse::text(200, request.method + " " + request.path + " " + request.query + " " + std::string(request.header("X-Test")) + " " + request.body));
    });
    http.handle("/size", [](HttpExchangePtr exchange) { exchange->respond(HttpResponse::text(200, std::to_string(exchange->request().body.size()))); });
    http.handle("/tree/", [](HttpExchangePtr exchange) { exchange->respond({201, {{"X-Mixed-Case", "Yes"}}, "tree " + exchange->request().path, base::SharedBytes(std::string_view("shared"))}); });
    http.handle("/large", [](HttpExchangePtr exchange) { exchange->respond({200, {}, "head", base::SharedBytes(std::string(1'000'000, 'l'))}); });
    http.handle("/nothing", [](HttpExchangePtr exchange) { exchange->respond({204, {}, "", {}}); });
    http.handle("/drop", [](HttpExchangePtr) {});
    http.handle("/stream", [](HttpExchangePtr exchange) {
      exchange->begin(200, {{"Content-Type", "text/plain"}, {"Keep-Alive", "timeout=5"}});
      exchange->write("one");
      exchange->write("two");
      exchange->end();
    });
    http.handle("/later", [this](HttpExchangePtr exchange) {
      exchange->set_on_closed([this] { ++closed; });
      held.push_back(std::move(exchange));
    });
  }
  std::size_t count_held() {
    return in_thread(0, [this] { return held.size(); });
  }
  /// The memory that requests and answers hold in the I/O thread.
  std::size_t held_memory() {
    return in_thread(0, [this] {
      auto& thread = io[0].local<ThreadState>();
      return thread.held_requests(limits).used() + thread.unread_answers(limits).used() + thread.receive_budget(limits).used() + thread.waiting_bytes;
    });
  }

  std::vector<HttpExchangePtr> held;  // only in the I/O thread
  int closed = 0;
};

TestHeaders plain(const std::string& method, const std::string& path, const TestHeaders& extra = {}) {
  TestHeaders headers{{":method", method}, {":scheme", "http"}, {":path", path}, {":authority", "host:1"}};
  headers.insert(headers.end(), extra.begin(), extra.end());
  return headers;
}

/// The answer over HTTP/1.1 in the form of the other protocol.
TestResponse over_http1(std::uint16_t port, const std::string& method, const std::string& path, const std::string& body) {
  TestSocket socket(port);
  socket.send(method + " " + path + " HTTP/1.1\r\nHost: host:1\r\nX-Test: yes\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  const std::string all = socket.receive_all(5000);
  TestResponse response;
  response.headers[":status"] = all.substr(9, 3);
  std::size_t at = all.find("\r\n") + 2;
  for (std::size_t end; (end = all.find("\r\n", at)) != at && end != std::string::npos; at = end + 2) {
    const std::size_t colon = all.find(": ", at);
    std::string name = all.substr(at, colon - at);
    std::ranges::transform(name, name.begin(), [](char c) { return static_cast<char>(std::tolower(c)); });
    if (name != "connection" && name != "date") response.headers[name] = all.substr(colon + 2, end - colon - 2);
  }
  response.data = all.substr(at + 2);
  return response;
}

}  // namespace

TEST_CASE("http2: a request that is not gRPC gets the answer that it gets over HTTP/1.1") {
  BothFixture server;
  server.start();
  TestClient client(server.port());
  const std::vector<std::array<std::string, 3>> requests{
      {"GET", "/echo?a=1&b", ""}, {"POST", "/echo", "hello"}, {"PUT", "/echo", std::string(100'000, 'b')}, {"GET", "/tree/a%20b/c", ""},
      {"HEAD", "/echo", ""}, {"HEAD", "/large", ""}, {"GET", "/large", ""}, {"OPTIONS", "/echo", ""}, {"OPTIONS", "*", ""}, {"GET", "/nowhere", ""}, {"GET", "/nothing", ""},
      {"GET", "/drop", ""}, {"GET", "/%zz", ""}, {"DELETE", "//echo", ""}, {"POST", "/size", std::string(3'000'000, 'b')}};
  for (const auto& [method, path, body] : requests) {
    CAPTURE(method);
    CAPTURE(path);
    const TestResponse want = over_http1(server.port(), method, path, body);
    TestResponse got = client.wait(client.request_as(plain(method, path, {{"x-test", "yes"}}), body));
    CHECK(got.closed);
    got.headers.erase("date");
    CHECK(got.headers == want.headers);
    CHECK(got.data == want.data);
    CHECK(got.error_code == kNoError);
  }
  CHECK(client.wait(client.request_as(plain("GET", "/stream"), "")).data == "onetwo");
  CHECK(client.wait(client.request_as(plain("HEAD", "/stream"), "")).data.empty());
  CHECK(client.wait(client.request_as({{":method", "GET"}, {":scheme", "http"}, {":path", "/echo"}, {"host", "h"}}, "")).headers.at("x-host") == "h");
  CHECK(client.wait(client.request_as(plain("GET", "/echo", {{"host", "other"}}), "")).headers.at("x-host") == "host:1");
  // gRPC is told apart by its content-type alone.
  CHECK(client.call("/t.T/Echo", "x").messages() == std::vector<std::string>{"x"});
  CHECK(client.wait(client.request_as(plain("POST", "/t.T/Echo", {{"content-type", "application/json"}}), "{}")).headers.at(":status") == "404");
  CHECK(client.wait(client.request_as(plain("POST", "/echo", {{"content-type", "application/grpc-web"}}), "{}")).headers.at(":status") == "200");
  CHECK(client.wait(client.request_as(plain("POST", "/echo", {{"content-type", "application/grpc+json"}}), "{}")).grpc_status() == "12");
  CHECK(server.held_memory() == 0);
}

TEST_CASE("http2: a port without gRPC serves the other requests, and tells gRPC clients to go elsewhere") {
  BothFixture server;
  server.io.start();
  auto listener = Listener::open("http://127.0.0.1:0", server.io, {nullptr, &server.http}, server.limits, base::null_logger());
  REQUIRE(listener);
  (*listener)->start();
  {
    TestClient client((*listener)->port());
    CHECK(client.wait(client.request_as(plain("GET", "/echo"), "")).data == "GET /echo   ");
    const TestResponse& call = client.call("/t.T/Echo", "x");
    CHECK(call.grpc_status() == "14");
    CHECK(call.grpc_message() == "this port does not serve gRPC");
  }
  (*listener)->stop({});
  listener->reset();
  server.io.stop();
}

TEST_CASE("http2: bodies in pieces, of unknown length, too long, and of another length than announced") {
  BothFixture server;
  server.limits.max_http1_body = 200'000;
  server.start();
  TestClient client(server.port());
  const auto upload = [&](const TestHeaders& extra, std::size_t bytes) -> TestResponse& {
    const std::int32_t stream = client.request_as(plain("POST", "/size", extra), "", false);
    for (std::size_t sent = 0; sent < bytes && !client.response(stream).closed; sent += 50'000) {
      client.send_data(stream, std::string(std::min<std::size_t>(50'000, bytes - sent), 'b'), false);
      client.run([] { return false; }, 5);
    }
    if (!client.response(stream).closed) client.send_data(stream, "", true);
    return client.wait(stream);
  };
  CHECK(upload({}, 200'000).data == "200000");
  CHECK(upload({{"content-length", "200000"}}, 200'000).data == "200000");
  for (const TestHeaders& extra : {TestHeaders{}, TestHeaders{{"content-length", "250000"}}, TestHeaders{{"content-length", "99999999999999999"}}}) {
    const TestResponse& refused = upload(extra, 250'000);
    CHECK(refused.headers.at(":status") == "413");
    CHECK(refused.data == "413 Request Entity Too Large");
    CHECK(refused.error_code == kNoError);
  }
  // A client that never ends its request gets the answer, and then the end of the stream.
  const std::int32_t endless = client.request_as(plain("POST", "/size"), std::string(250'000, 'b'), false);
  CHECK(client.wait(endless).data == "413 Request Entity Too Large");
  CHECK(client.response(endless).error_code == kNoError);
  CHECK(upload({{"content-length", "10"}}, 100'000).error_code == kProtocolError);
  CHECK(upload({{"content-length", "100001"}}, 100'000).error_code == kProtocolError);
  const std::int32_t polite = client.request_as(plain("POST", "/echo", {{"expect", "100-continue"}}), "", false);
  CHECK(client.run([&] { return client.response(polite).headers[":status"] == "100"; }));
  client.send_data(polite, "hello", true);
  CHECK(client.wait(polite).data.ends_with(" hello"));
  CHECK(client.call("/t.T/Echo", "x").grpc_status() == "0");
  CHECK(server.held_memory() == 0);
}

TEST_CASE("http2: a handler learns that its client has gone, and its request counts as memory until it lets go") {
  BothFixture server;
  server.start();
  TestClient client(server.port());
  client.cancel(client.request_as(plain("POST", "/later"), std::string(1000, 'b'), false));
  const std::int32_t cancelled = client.request_as(plain("POST", "/later"), std::string(500'000, 'b'));
  CHECK(client.run([&] { return server.count_held() == 1; }));
  CHECK(server.held_memory() > 500'000);
  client.cancel(cancelled);
  CHECK(eventually([&] { return server.in_thread(0, [&] { return server.closed == 1; }); }));
  CHECK(server.held_memory() > 500'000);
  server.in_thread(0, [&] {
    CHECK(server.held[0]->closed());
    server.held[0]->respond(HttpResponse::text(200, "nobody"));
    server.held.clear();
  });
  CHECK(server.held_memory() == 0);
  {
    TestClient gone(server.port());
    gone.request_as(plain("GET", "/later"), "");
    CHECK(eventually([&] { return server.count_held() == 1; }));
  }
  CHECK(eventually([&] { return server.in_thread(0, [&] { return server.closed == 2; }); }));
  CHECK(server.held_memory() == 0);
  server.in_thread(0, [&] { server.held.clear(); });
  // The answer may come from another thread, as work moves an exchange.
  const std::int32_t late = client.request_as(plain("GET", "/later"), "");
  CHECK(client.run([&] { return server.count_held() == 1; }));
  server.in_thread(0, [&] { std::exchange(server.held, {})[0]->respond(HttpResponse::json(200, "{}")); });
  CHECK(client.wait(late).data == "{}");
  CHECK(server.held_memory() == 0);
}

TEST_CASE("http2: a streamed response is written as fast as the client takes it") {
  BothFixture server;
  struct Writer {
    HttpExchangePtr exchange;
    std::size_t written = 0, most_pending = 0;
    void write() {
      while (written < 2'000'000 && exchange->pending_send_bytes() < 50'000) {
        exchange->write(std::string(10'000, static_cast<char>('a' + written / 10'000 % 26)));
        written += 10'000;
        most_pending = std::max(most_pending, exchange->pending_send_bytes());
      }
      if (written == 2'000'000) exchange.reset();  // within its own callback
    }
  } writer;
  server.http.handle("/written", [&](HttpExchangePtr exchange) {
    writer.exchange = std::move(exchange);
    writer.exchange->begin(200, {});
    writer.exchange->set_on_writable(20'000, [&] { writer.write(); });
    writer.write();
  });
  server.start();
  std::string wanted;
  for (int i = 0; i < 200; ++i) wanted.append(10'000, static_cast<char>('a' + i % 26));
  TestClient client(server.port());
  CHECK(client.wait(client.request_as(plain("GET", "/written"), "")).data == wanted);
  CHECK(writer.most_pending <= 60'000);
  writer = {};
  TestSocket socket(server.port());
  socket.send("GET /written HTTP/1.0\r\n\r\n");
  CHECK(socket.receive_all().ends_with(wanted));
  CHECK(writer.most_pending <= 60'000);
}

TEST_CASE("http2: a client that takes nothing of its response loses it, and nothing else") {
  BothFixture server;
  server.limits.write_timeout = 300ms;
  server.start();
  TestClient client(server.port(), 10'000, false);
  const std::int32_t unread = client.request_as(plain("GET", "/large"), "");
  CHECK(client.run([&] { return client.response(unread).data.size() == 10'000; }));
  CHECK(server.held_memory() > 900'000);
  // This client is slow, but it comes on.
  TestClient slow(server.port(), 100'000, false);
  const std::int32_t read = slow.request_as(plain("GET", "/large"), "");
  for (int i = 0; i < 50 && !slow.response(read).closed; ++i) {
    const std::size_t before = slow.response(read).data.size();
    slow.run([&] { return slow.response(read).closed || slow.response(read).data.size() >= before + 50'000; }, 20);
    slow.open_window(read, 50'000);
  }
  CHECK(slow.wait(read).data.size() == 1'000'004);
  CHECK(client.wait(unread).error_code == kCancel);
  CHECK(!client.goaway());
  CHECK(client.wait(client.request_as(plain("GET", "/echo"), "")).data == "GET /echo   ");
  CHECK(server.held_memory() == 0);
}

namespace {

/// Sessions without sockets, so that the test controls who has sent and read what.
struct PlainSessions {
  PlainSessions() {
    io.step({});
    http.handle("/large", [this](HttpExchangePtr exchange) {
      ++asked;
      exchange->respond({200, {}, "", base::SharedBytes(std::string(100'000, 'x'))});
    });
    http.handle("/body", [this](HttpExchangePtr exchange) {
      ++asked;
      if (hold) return held.push_back(std::move(exchange));
      exchange->respond(HttpResponse::text(200, std::to_string(exchange->request().body.size())));
    });
  }
  Http2Session& open() {
    sessions.push_back(std::make_unique<Http2Session>(host, thread, grpc, &http, limits));
    sessions.back()->on_read(http2_hello());
    return *sessions.back();
  }
  std::vector<RawFrame> read(Http2Session& session) {
    OutBuffer out(1 << 20);
    session.fill(out);
    session.after_fill();
    return split_frames(out.view());
  }
  static std::string head(std::uint32_t stream, const std::string& method, const std::string& path, const std::string& more = {}, bool end = false) {
    const auto literal = [](std::string_view name, std::string_view value) {
      return std::string(1, '\0') + static_cast<char>(name.size()) + std::string(name) + static_cast<char>(value.size()) + std::string(value);
    };
    return http2_frame(1, end ? 5 : 4, stream, literal(":method", method) + literal(":scheme", "http") + literal(":path", path) + literal(":authority", "x") + more);
  }
  static std::string data(std::uint32_t stream, std::size_t bytes, bool end = false) {
    std::string out;
    for (; bytes > 16'000; bytes -= 16'000) out += http2_frame(0, 0, stream, std::string(16'000, 'd'));
    return out + http2_frame(0, end ? 1 : 0, stream, std::string(bytes, 'd'));
  }
  static std::size_t count(const std::vector<RawFrame>& frames, std::uint8_t type, std::uint32_t code) {
    return static_cast<std::size_t>(std::ranges::count_if(frames, [&](const RawFrame& frame) { return frame.type == type && frame.payload == std::string(3, '\0') + static_cast<char>(code); }));
  }

  base::ManualClock clock;
  IoThread io{0, clock};
  ThreadState& thread = io.local<ThreadState>();
  TestHost host{io};
  GrpcServer grpc;
  HttpServer http;
  Limits limits;
  int asked = 0;
  bool hold = false;
  std::vector<std::unique_ptr<Http2Session>> sessions;
  std::vector<HttpExchangePtr> held;
};

}  // namespace

TEST_CASE("http2: half bodies share the memory for half messages with everybody, and end when they do not come") {
  PlainSessions fixture;
  fixture.limits.receive_budget_per_connection = fixture.limits.receive_budget_per_thread = 300'000;
  constexpr int kConnections = 40;
  std::size_t refused = 0;
  for (int i = 0; i < kConnections; ++i) {
    Http2Session& session = fixture.open();
    for (std::uint32_t stream = 1; stream < 20; stream += 2) session.on_read(fixture.head(stream, "POST", "/body") + fixture.data(stream, 50'000));
    refused += fixture.count(fixture.read(session), 3, kRefusedStream);
  }
  // 400 clients have sent 50 kB each.
  CHECK(fixture.thread.receive_budget(fixture.limits).used() <= std::max<std::size_t>(300'000, fixture.limits.max_http1_body));
  CHECK(fixture.thread.waiting_bytes <= 300'000 * 5 / 2 + 50'000);
  CHECK(refused >= 380);
  CHECK(fixture.asked == 0);
  // While the server reads nothing, no client is to blame.
  const std::size_t waiting = fixture.thread.waiting_bytes;
  fixture.io.pause_reading();
  for (int i = 0; i < 3; ++i) {
    fixture.clock.advance(fixture.limits.stalled_message_timeout);
    fixture.io.step({});
  }
  fixture.io.resume_reading();
  CHECK(fixture.thread.waiting_bytes == waiting);
  // The one that holds the memory does not continue, so the next one gets it.
  for (int i = 0; i < 34; ++i) {
    fixture.clock.advance(fixture.limits.stalled_message_timeout);
    fixture.io.step({});
  }
  for (auto& session : fixture.sessions) fixture.read(*session);
  CHECK(fixture.thread.receive_budget(fixture.limits).used() <= fixture.limits.max_http1_body);
  CHECK(fixture.thread.waiting_bytes == 0);
  fixture.clock.advance(fixture.limits.message_timeout);
  fixture.io.step({});
  CHECK(fixture.thread.receive_budget(fixture.limits).used() == 0);
  for (int i = 0; i < 2; ++i) {
    for (auto& session : fixture.sessions) fixture.read(*session);  // the refusal, and then the end of the stream
    fixture.clock.advance(1s);
    fixture.io.step({});
  }
  CHECK(fixture.thread.held_requests(fixture.limits).used() == 0);
}

TEST_CASE("http2: complete requests whose handlers take long are refused when they fill the memory") {
  PlainSessions fixture;
  fixture.limits.held_requests_per_connection = 500'000;
  fixture.hold = true;
  Http2Session& session = fixture.open();
  for (std::uint32_t stream = 1; stream < 200; stream += 2) {
    session.on_read(fixture.head(stream, "POST", "/body") + fixture.data(stream, 60'000, true));
    fixture.read(session);
  }
  CHECK(fixture.asked >= 7);
  CHECK(fixture.asked <= 10);
  CHECK(fixture.thread.held_requests(fixture.limits).used() < 700'000);
  fixture.held.clear();
  fixture.read(session);
  CHECK(fixture.thread.held_requests(fixture.limits).used() == 0);
  session.on_read(fixture.head(201, "GET", "/body", {}, true));
  CHECK(fixture.held.size() == 1);
}

TEST_CASE("http2: only some requests of a connection are with their handlers, and the others follow") {
  PlainSessions fixture;
  fixture.hold = true;
  Http2Session& session = fixture.open();
  for (std::uint32_t stream = 1; stream < 400; stream += 2) session.on_read(fixture.head(stream, "GET", "/body", {}, true));
  fixture.read(session);
  CHECK(fixture.asked == 32);
  // Streams that the client resets make no room, because their handlers are still at work.
  for (std::uint32_t stream = 1; stream < 20; stream += 2) session.on_read(http2_frame(3, 0, stream, std::string("\0\0\0\x8", 4)));
  fixture.read(session);
  CHECK(fixture.asked == 32);
  std::size_t pages = 0;
  for (int i = 0; i < 100 && fixture.asked < 200; ++i) {
    for (HttpExchangePtr& exchange : std::exchange(fixture.held, {})) exchange->respond(HttpResponse::text(200, "page"));
    for (const RawFrame& frame : fixture.read(session)) pages += frame.payload == "page" ? 1 : 0;
    REQUIRE(fixture.held.size() <= 32);
  }
  for (HttpExchangePtr& exchange : std::exchange(fixture.held, {})) exchange->respond(HttpResponse::text(200, "page"));
  for (const RawFrame& frame : fixture.read(session)) pages += frame.payload == "page" ? 1 : 0;
  CHECK(fixture.asked == 200);
  CHECK(pages == 190);
  CHECK(fixture.thread.held_requests(fixture.limits).used() == 0);
}

TEST_CASE("http2: requests wait while much of earlier answers is unread, and are answered once it is read") {
  PlainSessions fixture;
  fixture.limits.unread_answers_per_connection = 250'000;
  Http2Session& session = fixture.open();
  for (std::uint32_t stream = 1; stream < 100; stream += 2) session.on_read(fixture.head(stream, "GET", "/large", {}, true));
  fixture.read(session);
  CHECK(fixture.asked == 4);  // one window of the first answer has been sent
  CHECK(session.unread_bytes() <= 350'000);
  std::size_t got = 0;
  for (int i = 0; i < 200 && got < 50 * 100'000; ++i) {
    for (std::uint32_t stream = 0; stream < 100; stream += stream == 0 ? 1 : 2) session.on_read(http2_frame(8, 0, stream, std::string("\0\1\0\0", 4)));
    for (const RawFrame& frame : fixture.read(session)) got += frame.type == 0 ? frame.payload.size() : 0;
    REQUIRE(session.unread_bytes() <= 350'000);
  }
  CHECK(fixture.asked == 50);
  CHECK(session.unread_bytes() == 0);
}

TEST_CASE("http2: floods of headers are refused, and what they hold is bounded") {
  PlainSessions fixture;
  fixture.limits.held_requests_per_thread = 1'000'000;
  fixture.limits.max_header_list = 20'000;
  // Each header has one letter, so it takes the most memory for its size.
  std::string many;
  for (int i = 0; i < 500; ++i) many += std::string("\0\1x\1y", 5);
  for (int i = 0; i < 50; ++i) {
    Http2Session& session = fixture.open();
    for (std::uint32_t stream = 1; stream < 40; stream += 2) session.on_read(fixture.head(stream, "POST", "/body", many));
    fixture.read(session);
  }
  CHECK(fixture.thread.held_requests(fixture.limits).used() < 50 * fixture.limits.least_held_requests + 1'000'000);
  Http2Session& session = fixture.open();
  session.on_read(fixture.head(1, "GET", "/body", many + many, true));
  const std::vector<RawFrame> frames = fixture.read(session);
  CHECK(std::ranges::any_of(frames, [](const RawFrame& frame) { return frame.type == 0 && frame.payload == "431 Request Header Fields Too Large"; }));
}
