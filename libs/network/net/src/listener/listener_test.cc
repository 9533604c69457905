#include <atomic>
#include <filesystem>
#include <thread>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

#include "test_client.h"
#include "test_server.h"

using namespace etcdpp;
using namespace etcdpp::net;
using namespace std::chrono_literals;

namespace {

std::string new_socket_path() {
  return std::filesystem::temp_directory_path() / ("etcdpp-net-test-" + base::hex(base::random_seed()) + ":1");
}

}  // namespace

TEST_CASE("listener: the address is free when stop() returns, even if its thread is slow to finish the turn") {
  const std::string path = new_socket_path();
  for (const bool unix_socket : {false, true}) {
    std::atomic<bool> turn_ends = false;
    TestServer server(1);
    server.io[0].on_batch_end([] { std::this_thread::sleep_for(30ms); });
    server.io[0].on_write_phase([&] {
      turn_ends = true;
      std::this_thread::sleep_for(30ms);
    });
    server.start(unix_socket ? "unix://" + path : "http://127.0.0.1:0");
    const std::string url = (unix_socket ? "unix://" : "http://") + server.listener->address();
    // The next turn can then take all the tasks of stop().
    REQUIRE(eventually([&] { return turn_ends.load(); }));
    server.listener->stop({});
    const auto again = Listener::open(url, server.io, {}, {}, base::null_logger());
    REQUIRE_MESSAGE(again, again.error().message());
    server.stop();
    if (unix_socket) CHECK(std::filesystem::exists(path));
  }
}

TEST_CASE("listener: unix sockets, ports in use, bad addresses and the limit of connections") {
  TestServer server(2);
  server.grpc.unary("/t.T/Echo",
                    [](const CallRef& call, std::string_view message) { call->reply(std::string(message)); });
  server.limits.max_connections = 3;
  const std::string path = new_socket_path();
  server.start("unix://" + path);
  {
    TestClient client{TestSocket(path)};
    CHECK(client.call("/t.T/Echo", "x").grpc_status() == "0");
  }
  CHECK(eventually([&] { return server.listener->stats().open_connections == 0; }));
  {
    std::vector<std::unique_ptr<TestClient>> clients;
    for (int i = 0; i < 3; ++i) {
      clients.push_back(std::make_unique<TestClient>(TestSocket(path)));
      CHECK(clients.back()->call("/t.T/Echo", "x").grpc_status() == "0");
    }
    TestClient fourth{TestSocket(path)};
    const auto stream = fourth.request("/t.T/Echo", grpc_frame("x"));
    CHECK(!fourth.run([&] { return fourth.response(stream).closed; }, 50));
    clients.pop_back();
    CHECK(fourth.wait(stream).grpc_status() == "0");
  }
  auto tcp = Listener::open("http://127.0.0.1:0", server.io, {&server.grpc, nullptr}, {}, base::null_logger());
  REQUIRE(tcp);
  auto taken = Listener::open("http://" + (*tcp)->address(), server.io, {}, {}, base::null_logger());
  REQUIRE(!taken);
  CHECK(taken.error().message().find("Address already in use") != std::string::npos);
  CHECK(taken.error().message().find((*tcp)->address()) != std::string::npos);
  for (const char* bad : {"127.0.0.1:1", "ftp://127.0.0.1:1", "http://127.0.0.1", "http://example.com:80",
                          "http://127.0.0.1:70000", "unix://", "https://127.0.0.1:0"}) {
    CAPTURE(bad);
    CHECK(!Listener::open(bad, server.io, {}, {}, base::null_logger()));
  }
  server.stop();
  CHECK(!std::filesystem::exists(path));
}
