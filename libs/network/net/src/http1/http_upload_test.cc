#include <atomic>
#include <mutex>

#include <doctest/doctest.h>

#include <etcdpp/net/http_client.h>

#include "http1_session.h"
#include "test_client.h"
#include "test_server.h"

using namespace etcdpp;
using namespace etcdpp::net;
using namespace std::chrono_literals;

namespace {

struct UploadLog {
  std::atomic<std::size_t> bytes = 0;
  std::atomic<int> ended = 0;
  std::atomic<int> destroyed = 0;
  std::string text;          // the beginning of the body
  bool pause = false;        // before each piece
  std::size_t refuse_at = static_cast<std::size_t>(-1);
};

/// Answers with the number of bytes.
class LoggedUpload final : public HttpUpload {
 public:
  LoggedUpload(UploadLog& log, HttpExchangePtr exchange) : log_(log), exchange_(std::move(exchange)) {}
  ~LoggedUpload() override { ++log_.destroyed; }
  bool on_piece(std::string_view bytes) override {
    log_.bytes += bytes.size();
    if (log_.text.size() < 1000) log_.text.append(bytes);
    if (log_.bytes >= log_.refuse_at) exchange_->respond(HttpResponse::text(403, "enough\n"));
    if (!log_.pause) return true;
    exchange_->executor().post([this, gone = std::weak_ptr(alive_)] {
      if (!gone.expired()) exchange_->resume_upload();
    });
    return false;
  }
  void on_end() override {
    ++log_.ended;
    exchange_->respond(HttpResponse::text(200, "got " + std::to_string(log_.bytes)));
  }

 private:
  UploadLog& log_;
  HttpExchangePtr exchange_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();
};

struct UploadFixture : TestServer {
  UploadFixture() : TestServer(2) {
    http.handle_upload("/up", [this](HttpExchangePtr exchange) { return std::make_unique<LoggedUpload>(log, std::move(exchange)); });
    http.handle_upload("/tree/", [](HttpExchangePtr exchange) {
      exchange->respond(HttpResponse::text(409, exchange->request().path));
      return nullptr;
    });
    http.handle("/page", [](HttpExchangePtr exchange) { exchange->respond(HttpResponse::text(200, "page " + exchange->request().body)); });
    http.set_interceptor([](const HttpRequest& request) -> std::optional<HttpResponse> {
      if (request.header("x-forbidden").empty()) return std::nullopt;
      return HttpResponse::text(403, "forbidden");
    });
    limits.max_http1_body = 5000;
    start();
  }
  std::string ask(const std::string& bytes) {
    TestSocket socket(port());
    socket.send(bytes);
    socket.shutdown_write();
    return socket.receive_all(5000);
  }
  UploadLog log;
};

const std::string kPostUp = "POST /up HTTP/1.1\r\nHost: x\r\n";

std::string with_length(std::size_t bytes) { return kPostUp + "Content-Length: " + std::to_string(bytes) + "\r\n\r\n" + std::string(bytes, 'u'); }

}  // namespace

TEST_CASE("http upload: bodies of any size, between other requests on the same connection") {
  UploadFixture server;
  const std::string page = "POST /page HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi";
  const std::string got = server.ask(with_length(300'000) + page + kPostUp + "\r\n" + kPostUp + "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n" + page);
  const auto first = got.find("got 300000"), second = got.find("page hi"), third = got.find("got 300000", first + 1), fourth = got.find("got 300003"), last = got.rfind("page hi");
  CHECK(first < second);
  CHECK(second < third);
  CHECK(third < fourth);
  CHECK(fourth < last);
  CHECK(last != std::string::npos);
  CHECK(server.log.ended == 3);
  CHECK(server.log.destroyed == 3);
  // Other paths keep their limit.
  CHECK(server.ask("POST /page HTTP/1.1\r\nHost: x\r\nContent-Length: 6000\r\n\r\n").starts_with("HTTP/1.1 413 "));
}

TEST_CASE("http upload: a handler that pauses after each piece gets everything, and bytes one by one") {
  UploadFixture server;
  server.log.pause = true;
  CHECK(server.ask(kPostUp + "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n2\r\nbc\r\n3\r\ndef\r\n0\r\n\r\n").ends_with("got 6"));
  CHECK(server.log.text == "abcdef");
  TestSocket socket(server.port());
  for (const char c : kPostUp + "Transfer-Encoding: chunked\r\n\r\nA\r\n0123456789\r\n0\r\n\r\n") socket.send({&c, 1});
  CHECK(socket.receive(5000).ends_with("got 16"));
}

TEST_CASE("http upload: an answer before the end of the body ends the connection") {
  UploadFixture server;
  server.log.refuse_at = 1000;
  const std::string refused = server.ask(with_length(1'000'000));
  CHECK(refused.starts_with("HTTP/1.1 403 "));
  CHECK(refused.contains("Connection: close\r\n"));
  CHECK(refused.ends_with("enough\n"));
  CHECK(server.log.bytes < 200'000);
  CHECK(server.ask("POST /tree/a HTTP/1.1\r\nHost: x\r\nContent-Length: 9000\r\n\r\n").ends_with("/tree/a"));
  CHECK(server.ask("POST /up HTTP/1.1\r\nX-Forbidden: 1\r\nHost: x\r\nContent-Length: 9000\r\n\r\n").ends_with("forbidden"));
  CHECK(eventually([&] { return server.log.destroyed == 1; }));
  CHECK(server.log.ended == 0);
}

TEST_CASE("http upload: malformed chunks are refused, and a client that leaves ends the upload") {
  UploadFixture server;
  const std::string chunked = kPostUp + "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n";
  for (const char* rest : {"x\r\n", "3\r\nabcd\r\n", "123456789\r\n", "0\r\nX: y\n\r\n"}) CHECK(server.ask(chunked + rest).starts_with("HTTP/1.1 400 "));
  CHECK(server.ask(chunked + "4\r\nab") == "");
  CHECK(eventually([&] { return server.log.destroyed == 5; }));
  CHECK(server.log.ended == 0);
}

TEST_CASE("http upload: the client waits for 100 Continue") {
  UploadFixture server;
  TestSocket socket(server.port());
  socket.send(kPostUp + "Content-Length: 5\r\nExpect: 100-continue\r\n\r\n");
  CHECK(socket.receive(5000) == "HTTP/1.1 100 Continue\r\n\r\n");
  socket.send("hello");
  CHECK(socket.receive(5000).ends_with("got 5"));
}

TEST_CASE("http upload: a body that does not continue ends, unless the handler pauses") {
  base::ManualClock clock;
  IoThread io(0, clock);
  io.step({});
  TestHost host(io);
  Limits limits;
  HttpServer http;
  UploadLog log;
  http.handle_upload("/up", [&](HttpExchangePtr exchange) { return std::make_unique<LoggedUpload>(log, std::move(exchange)); });
  Http1Session session(host, io.local<ThreadState>(), http, limits);
  const auto pass = [&](base::Duration time) {
    clock.advance(time);
    io.step({});
    session.check_time(io.now());
  };
  session.on_read(kPostUp + "Content-Length: 900000\r\n\r\n");
  pass(limits.message_timeout / 2);
  session.on_read(std::string(10'000, 'u'));
  pass(limits.message_timeout / 2);
  CHECK(!session.over());
  log.pause = true;
  session.on_read("u");
  CHECK(!session.wants_read());
  session.check_time(io.now());
  clock.advance(limits.message_timeout * 3);
  session.check_time(clock.now());
  CHECK(!session.over());
  log.pause = false;
  io.step({});  // resumes it
  CHECK(session.wants_read());
  pass(limits.message_timeout);
  CHECK(session.over());
  CHECK(log.destroyed == 1);
}

TEST_CASE("http upload: a client sends a large body, and neither side holds much of it") {
  UploadFixture server;
  HttpClient client(server.io[0]);
  struct Sender final : HttpClientHandler {
    void on_head(unsigned code, const HttpHeaders&) override { status = code; }
    void on_body(std::string_view bytes) override { body.append(bytes); }
    void on_end() override { done = true; }
    void on_failed(const std::string& why) override {
      body = why;
      done = true;
    }
    void on_writable() override { write(); }
    void write() {
      while (left > 0 && call->pending_bytes() < 1'000'000) {
        call->write(SharedPiece(piece));
        most_pending = std::max(most_pending, call->pending_bytes());
        if (--left == 0) call->end();
      }
    }
    std::unique_ptr<HttpClientCall> call;
    base::SharedBytes piece{std::string(250'000, 'z')};
    int left = 1000;
    std::size_t most_pending = 0;
    unsigned status = 0;
    std::string body;
    std::atomic<bool> done = false;
  } sender;
  SUBCASE("at full speed") {}
  SUBCASE("to a handler that pauses after each piece") {
    server.log.pause = true;
    sender.left = 200;
  }
  const std::size_t size = static_cast<std::size_t>(sender.left) * sender.piece.size();
  server.in_thread(0, [&] {
    OutgoingRequest request;
    request.method = "POST";
    request.target = "/up";
    request.streamed = true;
    sender.call = client.send("http://" + server.listener->address(), request, sender);
    sender.write();
  });
  CHECK(eventually([&] { return sender.done.load(); }));
  CHECK(sender.status == 200);
  CHECK(sender.body == "got " + std::to_string(size));
  CHECK(sender.most_pending < 1'300'000);
  server.in_thread(0, [&] { sender.call.reset(); });
  server.stop();
}
