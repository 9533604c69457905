#include <etcdpp/net/grpc_client.h>

#include <atomic>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/net/relay.h>

#include "test_server.h"

namespace etcdpp::net {
namespace {

class EchoingStream final : public GrpcStream {
 public:
  EchoingStream(GrpcCall& call, std::atomic<int>& open) : call_(call), open_(open) { ++open_; }
  ~EchoingStream() override { --open_; }
  void on_message(std::string_view message) override { call_.send_message(std::string(message)); }
  void on_half_close() override { call_.finish(StatusCode::kOk); }

 private:
  GrpcCall& call_;
  std::atomic<int>& open_;
};

struct NamedServer {
  explicit NamedServer(const std::string& name) {
    server.grpc.unary("/t.T/Name", [name](CallRef call, std::string_view) { call->reply(name); });
    server.grpc.unary("/t.T/Echo", [](CallRef call, std::string_view message) {
      call->reply(std::string(call->metadata("token")) + std::string(message));
    });
    server.grpc.unary("/t.T/Fail",
                      [](CallRef call, std::string_view) { call->finish(StatusCode::kNotFound, "ü 100%"); });
    server.grpc.bidi_stream("/t.T/Stream",
                            [this](GrpcCall& call) { return std::make_unique<EchoingStream>(call, open); });
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(server.port()); }
  std::string url() const { return "http://" + address(); }

  std::atomic<int> open = 0;
  TestServer server{1};
};

struct StreamLog final : GrpcClientHandler {
  void on_answer(std::string message) override { bytes += message.size(); }
  void on_end(const Status& status) override { end = status; }
  std::size_t bytes = 0;
  std::optional<Status> end;
};

struct Caller {
  void run_until(const std::function<bool()>& done) {
    const base::Instant due = clock.now() + std::chrono::seconds(60);
    while (!done() && clock.now() < due) io.step(std::chrono::milliseconds(10));
    REQUIRE(done());
  }
  GrpcClient::Answer ask(GrpcClient& client, GrpcRequest request, std::string_view message = {}) {
    std::optional<GrpcClient::Answer> answer;
    const auto call = client.call(std::move(request), message, [&](GrpcClient::Answer a) { answer = std::move(a); });
    run_until([&] { return answer.has_value(); });
    return *answer;
  }

  base::SystemClock clock;
  IoThread io{0, clock};
  GrpcClient::Options patient{.connect_timeout = std::chrono::seconds(60)};
};

TEST_CASE_FIXTURE(Caller, "grpc client: messages, metadata and statuses arrive") {
  NamedServer one("one");
  one.server.start();
  patient.max_receive_message = 1'000'001;
  GrpcClient client(io, {one.url()}, patient);
  const std::string large(1'000'000, 'x');
  CHECK(ask(client, {"/t.T/Echo"}).value().empty());
  CHECK((ask(client, {"/t.T/Echo", {{"token", "a"}}}, large).value() == "a" + large));
  CHECK(ask(client, {"/t.T/Echo", {{"token", "ab"}}}, large).error().code == StatusCode::kResourceExhausted);
  CHECK(ask(client, {"/t.T/Fail"}).error().message == "ü 100%");
  CHECK(ask(client, {"/t.T/Missing"}).error().code == StatusCode::kUnimplemented);
}

TEST_CASE_FIXTURE(Caller, "grpc client: calls go to all servers, and leave out one that has ended") {
  NamedServer one("one"), two("two");
  one.server.start();
  two.server.start();
  GrpcClient client(io, {one.url(), two.url(), "no URL"}, patient);
  for (const char* name : {"one", "two"}) {
    while (ask(client, {"/t.T/Name"}).value() != name) continue;
  }
  const std::string ended = one.url();
  one.server.stop();
  run_until([&] { return client.urls().front() == two.url(); });
  io.step({});
  for (int i = 0; i < 4; ++i) CHECK(ask(client, {"/t.T/Name"}).value() == "two");

  GrpcClient hasty(io, {ended}, {.connect_timeout = std::chrono::milliseconds(20)});
  CHECK(ask(hasty, {"/t.T/Name"}).error().message == GrpcClient::kNotSent);
}

TEST_CASE_FIXTURE(Caller, "grpc client: a paused stream holds up neither other calls nor its deadline") {
  NamedServer one("one");
  one.server.start();
  GrpcClient client(io, {one.url()}, patient);
  StreamLog log;
  const auto stream = client.start({"/t.T/Stream"}, log);
  stream->pause_reading(true);
  for (int i = 0; i < 200; ++i) stream->send(std::string(10'000, 'x'));
  stream->end();
  run_until([&] { return log.bytes > GrpcClient::kWindow - 20'000; });
  for (int i = 0; i < 10; ++i) CHECK(ask(client, {"/t.T/Name"}).value() == "one");
  CHECK(log.bytes <= GrpcClient::kWindow);
  stream->pause_reading(false);
  run_until([&] { return log.end.has_value(); });
  CHECK(log.bytes == 2'000'000);
  CHECK(log.end->ok());

  StreamLog silent;
  const auto timed = client.start({"/t.T/Stream", {}, io.now() + std::chrono::milliseconds(20)}, silent);
  run_until([&] { return silent.end.has_value(); });
  CHECK(silent.end->code == StatusCode::kDeadlineExceeded);
}

TEST_CASE_FIXTURE(Caller, "grpc client: more streams than a connection may have are opened, and cancelled") {
  NamedServer one("one");
  one.server.limits.max_concurrent_streams = 4;
  one.server.start();
  GrpcClient client(io, {one.url()}, patient);
  StreamLog log;
  std::vector<std::unique_ptr<GrpcClientCall>> streams(10);
  for (auto& stream : streams) stream = client.start({"/t.T/Stream"}, log);
  run_until([&] { return one.open == 10; });
  streams.clear();
  run_until([&] { return one.open == 0; });
  CHECK_FALSE(log.end);
}

struct OrderedTargets final : RelayTargets {
  std::optional<std::string> choose(std::span<const std::string> failed) override {
    return failed.size() < addresses.size() ? std::optional(addresses[failed.size()]) : std::nullopt;
  }
  void on_connected(const std::string&) override {}
  void on_failed(const std::string&, const std::string&) override { ++failures; }

  std::vector<std::string> addresses;
  std::atomic<int> failures = 0;
};

TEST_CASE_FIXTURE(Caller, "relay: bytes pass in both directions, to the first server that answers") {
  NamedServer dead("dead"), alive("alive");
  dead.server.start();
  alive.server.start();
  OrderedTargets targets;
  targets.addresses = {dead.address(), alive.address()};
  IoThreads threads(1, clock);
  const auto relay = Listener::open("http://127.0.0.1:0", threads, {.relay = &targets}, {}, base::null_logger());
  REQUIRE(relay);
  dead.server.stop();
  threads.start();
  (*relay)->start();
  GrpcClient client(io, {"http://" + (*relay)->address()}, patient);
  const std::string large(2'000'000, 'x');
  CHECK((ask(client, {"/t.T/Echo"}, large).value() == large));
  CHECK(targets.failures == 1);

  StreamLog log;
  const auto stream = client.start({"/t.T/Stream"}, log);
  run_until([&] { return alive.open == 1; });
  alive.server.stop();
  run_until([&] { return log.end.has_value() && (*relay)->stats().open_connections == 0; });
  CHECK(log.end->code == StatusCode::kUnavailable);
}

}  // namespace
}  // namespace etcdpp::net
