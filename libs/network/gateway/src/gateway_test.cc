#include <etcdpp/gateway/gateway.h>

#include <arpa/inet.h>
#include <malloc.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <thread>

#include <doctest/doctest.h>

#include <etcdpp/net/listener.h>

#include <etcdserverpb/rpc.pb.h>

using namespace etcdpp;
using namespace std::chrono_literals;

namespace {

/// A client that sends bytes and reads what comes.
class Socket {
 public:
  explicit Socket(std::uint16_t port, int receive_buffer = 0) : fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    if (receive_buffer != 0) ::setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof receive_buffer);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  ~Socket() { close(); }
  void close() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }

  void post(const std::string& path, const std::string& body, const std::string& headers = {}) {
    const std::string request = "POST " + path + " HTTP/1.1\r\nHost: x\r\n" + headers + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
    REQUIRE(::send(fd_, request.data(), request.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(request.size()));
  }
  /// What arrives next. Empty if the server has closed the connection, or sends nothing for ten seconds.
  std::string read_some() {
    pollfd ready{fd_, POLLIN, 0};
    if (::poll(&ready, 1, 10'000) <= 0) return {};
    std::string piece(65536, '\0');
    piece.resize(static_cast<std::size_t>(std::max<ssize_t>(::recv(fd_, piece.data(), piece.size(), 0), 0)));
    return piece;
  }
  /// Reads until `end` has arrived, or nothing more comes.
  std::string read_until(std::string_view end) {
    std::string got;
    for (std::string piece; !(piece = read_some()).empty();) {
      const std::size_t searched = got.size() - std::min(got.size(), end.size());
      got += piece;
      if (got.find(end, searched) != got.npos) break;
    }
    return got;
  }

 private:
  int fd_;
};

/// Produces a RangeResponse with rows without end, and counts what it was asked for.
class Rows final : public net::MessageProducer {
 public:
  Rows(std::atomic<std::size_t>& produced, std::atomic<int>& open) : produced_(produced), open_(open) {
    ++open_;
    etcdserverpb::RangeResponse one;
    one.add_kvs()->set_value(std::string(1000, 'x'));
    row_ = one.SerializeAsString();
  }
  std::expected<std::size_t, net::Status> produce(char* out, std::size_t room) override {
    std::size_t made = 0;
    for (; made < room; ++made) out[made] = row_[at_++ % row_.size()];
    produced_ += made;
    return made;
  }
  ~Rows() override { --open_; }
  std::size_t row_size() const { return row_.size(); }

 private:
  std::atomic<std::size_t>& produced_;
  std::atomic<int>& open_;
  std::string row_;
  std::size_t at_ = 0;
};

struct Observer final : net::GrpcObserver {
  void on_started(const net::GrpcMethod&, unsigned) override { ++started; }
  void on_handled(const net::GrpcMethod&, net::StatusCode code, base::Duration, unsigned) override { last = code, ++handled; }
  void on_received(const net::GrpcMethod&, std::size_t, unsigned) override { ++received; }
  void on_sent(const net::GrpcMethod&, std::size_t, unsigned) override { ++sent; }
  std::atomic<int> started{0}, handled{0}, received{0}, sent{0};
  std::atomic<net::StatusCode> last{};
};

/// Answers each LeaseKeepAlive, and ends with the client.
class Renewals final : public net::GrpcStream {
 public:
  Renewals(net::GrpcCall& call, std::atomic<int>& cancelled) : call_(call), cancelled_(cancelled) {}
  void on_message(std::string_view message) override {
    etcdserverpb::LeaseKeepAliveRequest request;
    REQUIRE(request.ParseFromArray(message.data(), static_cast<int>(message.size())));
    if (request.id() < 0) return call_.finish(net::StatusCode::kOutOfRange, "a <negative> id");
    etcdserverpb::LeaseKeepAliveResponse response;
    response.set_id(request.id());
    call_.send_message(response.SerializeAsString());
  }
  void on_half_close() override { if (call_.metadata("stay") != "true") call_.finish(net::StatusCode::kOk); }
  void on_cancelled(net::CancelReason) override { ++cancelled_; }

 private:
  net::GrpcCall& call_;
  std::atomic<int>& cancelled_;
};

/// A server whose methods only look like etcd's.
struct Fixture {
  Fixture() : io(1, clock), gateway(grpc, 2'000'000) {
    grpc.unary("/etcdserverpb.KV/Put", [](net::CallRef call, std::string_view message) {
      etcdserverpb::PutRequest request;
      REQUIRE(request.ParseFromArray(message.data(), static_cast<int>(message.size())));
      if (request.key().empty()) return call->finish(net::StatusCode::kInvalidArgument, "no <key>");
      etcdserverpb::PutResponse response;
      response.mutable_prev_kv()->set_value(request.value());
      call->reply(response.SerializeAsString());
    });
    grpc.unary("/etcdserverpb.KV/Range", [this](net::CallRef call, std::string_view message) {
      auto rows = std::make_unique<Rows>(produced, open_lists);
      etcdserverpb::RangeRequest request;
      REQUIRE(request.ParseFromArray(message.data(), static_cast<int>(message.size())));
      const std::uint64_t length = rows->row_size() * static_cast<std::uint64_t>(request.limit());
      call->send_large(length, std::move(rows));
      call->finish(net::StatusCode::kOk);
    });
    grpc.unary("/etcdserverpb.KV/Compact", [](const net::CallRef&, std::string_view) {});  // forgets the call
    grpc.bidi_stream("/etcdserverpb.Lease/LeaseKeepAlive", [this](net::GrpcCall& call) { return std::make_unique<Renewals>(call, cancelled); });
    grpc.add_interceptor([](net::GrpcCall& call) { return call.metadata("token") == "bad" ? net::Status{net::StatusCode::kUnauthenticated, "bad token"} : net::Status{}; });
    grpc.set_observer(&observer);
    gateway.add_to(http);
    limits.write_timeout = 6s;  // Under tsan, the server needs almost 3 s to fill a socket that nobody reads.
    auto opened = net::Listener::open("http://127.0.0.1:0", io, {&grpc, &http}, limits, base::null_logger());
    REQUIRE(opened);
    listener = std::move(*opened);
    io.start();
    listener->start();
  }
  ~Fixture() {
    listener->stop({});
    listener.reset();
    io.stop();
    io.run_remaining();
  }

  std::string ask(const std::string& path, const std::string& body, const std::string& headers = {}) {
    Socket socket(listener->port());
    socket.post(path, body, headers + "Connection: close\r\n");
    return socket.read_until("there is no such text");
  }
  static bool eventually(const std::function<bool()>& what) {
    for (int i = 0; i < 1000; ++i) {
      if (what()) return true;
      std::this_thread::sleep_for(10ms);
    }
    return false;
  }

  base::SystemClock clock;
  net::Limits limits;
  Observer observer;
  std::atomic<std::size_t> produced{0};
  std::atomic<int> open_lists{0};
  std::atomic<int> cancelled{0};
  net::GrpcServer grpc;
  net::HttpServer http;
  net::IoThreads io;
  gateway::Gateway gateway;
  std::unique_ptr<net::Listener> listener;
};

std::string body_of(const std::string& response) { return response.substr(response.find("\r\n\r\n") + 4); }

}  // namespace

TEST_CASE_FIXTURE(Fixture, "gateway: a unary call is answered with JSON, and observed like others") {
  const std::string answer = ask("/v3/kv/put", R"({"key":"YQ==","value":"Zm9v"})");
  CHECK(answer.starts_with("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nGrpc-Metadata-Content-Type: application/grpc\r\n"));
  CHECK(answer.contains("Content-Length: 28\r\n"));
  CHECK(body_of(answer) == R"({"prev_kv":{"value":"Zm9v"}})");
  CHECK(body_of(ask("/v3beta/kv/put", R"({"key":"YQ=="})")) == R"({"prev_kv":{}})");
  CHECK(observer.started == 2);
  CHECK(observer.handled == 2);
  CHECK(observer.received == 2);
  CHECK(observer.sent == 2);
}

TEST_CASE_FIXTURE(Fixture, "gateway: errors have the status of HTTP and the code of gRPC") {
  const auto check = [&](const std::string& answer, std::string_view status, std::string_view body) {
    CHECK_MESSAGE(answer.starts_with("HTTP/1.1 " + std::string(status)), answer);
    CHECK(body_of(answer) == body);
  };
  check(ask("/v3/kv/put", ""), "400", R"({"code":3,"message":"no <key>"})");
  check(ask("/v3/kv/put", "{"), "400", R"({"code":3,"message":"unexpected EOF"})");
  check(ask("/v3/kv/put", "{}", "Grpc-Metadata-Token: bad\r\n"), "401", R"({"code":16,"message":"bad token"})");
  CHECK(ask("/v3/kv/put", "{}", "Grpc-Metadata-Token: bad\r\n").contains("WWW-Authenticate: bad token\r\n"));
  check(ask("/v3/kv/compaction", "{}"), "503", R"({"code":14,"message":"etcdserver: server stopped"})");
  check(ask("/v3/kv/txn", "{}"), "501", R"({"code":12,"message":"unknown method Txn for service etcdserverpb.KV"})");
  check(ask("/v3/lock/lock", "{}"), "501", R"({"code":12,"message":"unknown service v3lockpb.Lock"})");
  check(ask("/v3/kv", "{}"), "404", R"({"code":5,"message":"Not Found"})");
  check(ask("/v3/kv/put", "{}", "Grpc-Timeout: soon\r\n"), "400", R"({"code":3,"message":"invalid grpc-timeout: soon"})");
}

TEST_CASE_FIXTURE(Fixture, "gateway: a stream answers each JSON value with a line") {
  const std::string answer = ask("/v3/lease/keepalive", R"({"ID":1} {"ID":"2"})");
  CHECK(answer.contains("Transfer-Encoding: chunked\r\n"));
  CHECK(body_of(answer) == "16\r\n{\"result\":{\"ID\":\"1\"}}\n\r\n16\r\n{\"result\":{\"ID\":\"2\"}}\n\r\n0\r\n\r\n");
  CHECK(ask("/v3/lease/keepalive", R"({"ID":1}{"ID":-1}{"ID":2})").ends_with("{\"error\":{\"code\":11,\"message\":\"a \\u003cnegative\\u003e id\"}}\n\r\n0\r\n\r\n"));
  CHECK(ask("/v3/lease/keepalive", R"({"ID":-1})").starts_with("HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\n"));
  CHECK(observer.last == net::StatusCode::kOutOfRange);
}

TEST_CASE_FIXTURE(Fixture, "gateway: a stream ends when its client disconnects, or its time is over") {
  Socket socket(listener->port());
  socket.post("/v3/lease/keepalive", R"({"ID":1})", "Grpc-Metadata-Stay: true\r\n");
  CHECK(socket.read_until("\"1\"").contains("\"1\""));
  CHECK(cancelled == 0);
  socket.close();
  CHECK(eventually([&] { return cancelled == 1; }));
  CHECK(observer.last == net::StatusCode::kCancelled);
  CHECK(ask("/v3/lease/keepalive", R"({"ID":1})", "Grpc-Metadata-Stay: true\r\nGrpc-Timeout: 50m\r\n").contains(R"({"error":{"code":4,"message":"context deadline exceeded"}})"));
  CHECK(cancelled == 2);
}

TEST_CASE_FIXTURE(Fixture, "gateway: a client that sends many requests and reads nothing gets no further") {
  constexpr int kRequests = 200'000;
  std::string body;
  for (int i = 0; i < kRequests; ++i) body += "{\"ID\":1}";
  Socket socket(listener->port(), 4096);
  socket.post("/v3/lease/keepalive", body);
  // The buffers of the sockets take some answers.
  int answered = -1;
  CHECK(eventually([&] { return std::exchange(answered, observer.sent.load()) == observer.sent && answered > 0; }));
  CHECK(answered < kRequests);
  const std::string answers = socket.read_until("\r\n0\r\n\r\n");
  CHECK(answers.ends_with("\r\n0\r\n\r\n"));
  CHECK(observer.sent == kRequests);
}

TEST_CASE_FIXTURE(Fixture, "gateway: a long list becomes JSON while the client reads it") {
  Socket socket(listener->port(), 4096);
  socket.post("/v3/kv/range", R"({"limit":100000})");
  CHECK(eventually([&] { return produced > 0; }));
  std::size_t before = 0;
  CHECK(eventually([&] { std::this_thread::sleep_for(50ms); return std::exchange(before, produced.load()) == produced; }));
  CHECK(produced < 20'000'000);  // of 100 MB; the kernel's buffers take some of them
  std::string tail;
  std::size_t total = 0;
  for (std::string piece; !tail.ends_with("\r\n0\r\n\r\n") && !(piece = socket.read_some()).empty(); total += piece.size()) {
    tail += piece;
    tail.erase(0, tail.size() - std::min<std::size_t>(tail.size(), 100));
  }
  CHECK(tail.ends_with("]}\r\n0\r\n\r\n"));
  CHECK(total > 130'000'000);
}

TEST_CASE_FIXTURE(Fixture, "gateway: what slow clients have read leaves the memory") {
  const auto allocated = [] {
    const auto info = ::mallinfo2();
    return info.uordblks + info.hblkhd;
  };
  const std::size_t before = allocated();
  std::vector<std::unique_ptr<Socket>> sockets;
  for (int i = 0; i < 40; ++i) {
    sockets.push_back(std::make_unique<Socket>(listener->port(), 4096));
    sockets.back()->post("/v3/kv/range", R"({"limit":100000})");
  }
  std::size_t most = 0;
  for (std::size_t total = 0; total < 300'000'000;) {
    for (const auto& socket : sockets) total += socket->read_some().size();
    most = std::max(most, allocated());
  }
  CHECK(most < before + sockets.size() * 400'000);
}

TEST_CASE_FIXTURE(Fixture, "gateway: a client that leaves in the middle of a long list takes it along") {
  Socket socket(listener->port(), 4096);
  socket.post("/v3/kv/range", R"({"limit":100000})");
  CHECK(socket.read_until("\"value\"").contains("\"value\""));
  CHECK(open_lists == 1);
  socket.close();
  CHECK(eventually([&] { return open_lists == 0; }));
}

TEST_CASE_FIXTURE(Fixture, "gateway: a client that stops reading loses its answer after a while") {
  Socket socket(listener->port(), 4096);
  socket.post("/v3/kv/range", R"({"limit":100000})");
  CHECK(eventually([&] { return open_lists == 1; }));
  CHECK(eventually([&] { return open_lists == 0; }));
  CHECK(produced < 20'000'000);
}
