// Uses the store with leases, the transport, and gRPC as ce56b59d installed them. It works in the current folder.

#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include <etcdpp/base/env.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/mvcc/store.h>
#include <etcdpp/net/grpc_client.h>
#include <etcdpp/net/listener.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/transport/transport.h>

#include "expect.h"

using namespace etcdpp;

namespace {

struct LeasesInMemory final : lease::LeaseRows, mvcc::LeaseAttach {
  lease::Lessor lessor{{}, *this};
  int rows = 0;
  void put(base::BytesView /*key*/, base::BytesView /*value*/) override { ++rows; }
  void erase(base::BytesView /*key*/) override { --rows; }
  bool attach(std::int64_t id, base::BytesView key) override { return lessor.attach(id, key).has_value(); }
  void detach(base::BytesView key) override { lessor.detach(key); }
};

struct DeafMember final : transport::LocalMember {
  base::Result<> receive(raft::Message /*message*/) override { return {}; }
  void end_of_batch() override {}
  bool is_removed(raft::NodeId /*id*/) const override { return false; }
  void peer_unreachable(raft::NodeId /*id*/) override {}
  void process_ended(raft::NodeId /*id*/) override {}
  void removed_from_cluster() override {}
  void snapshot_sent(raft::NodeId /*to*/, raft::Index /*index*/, bool /*taken*/) override {}
  base::Result<std::unique_ptr<transport::IncomingSnapshot>> begin_snapshot(raft::Message /*message*/,
                                                                            transport::DatabaseForm /*form*/) override {
    return base::Error(std::make_error_code(std::errc::not_supported), "this member takes no snapshot");
  }
};

void revoke_a_lease_with_a_key(const base::Clock& clock) {
  std::filesystem::create_directory("data");
  mvcc::Restoration rows;
  const auto database = backend::Backend::open({.data_dir = "data",
                                                .env = &base::posix_env(),
                                                .clock = &clock,
                                                .logger = &base::null_logger(),
                                                .cluster_id = 1,
                                                .member_id = 2},
                                               [&](auto key, auto row) { return rows.add(key, row); })
                            .value();
  rows.end();
  LeasesInMemory leases;
  mvcc::Views views;
  mvcc::Store store(*database, views, &leases, nullptr);
  expect(store.restore(std::move(rows)));

  expect(leases.lessor.grant(7, 60, clock.now()));
  expect(leases.rows == 1);
  mvcc::WriteTxn put(store);
  put.put("key", "value", 7);
  expect(put.end() == 2);

  mvcc::WriteTxn revocation(store);
  const auto keys = leases.lessor.revoke(7).value();
  expect(keys.size() == 1 && revocation.delete_range(mvcc::KeyRange::single(keys.front())) == 1);
  expect(revocation.end() == 3 && leases.rows == 0);
}

void ask_for_an_unknown_peer(const base::Clock& clock) {
  net::IoThread thread(0, clock);
  DeafMember member;
  const transport::Transport peers({.id = 1, .cluster_id = 1}, thread, member);
  expect(!peers.active_since(2));
}

void call_an_echo_server(const base::Clock& clock) {
  net::GrpcServer methods;
  methods.unary("/test.Echo/Echo",
                [](net::CallRef call, std::string_view message) { call->reply(std::string(message)); });
  net::IoThreads threads(1, clock);
  auto listener = net::Listener::open("unix://echo:1", threads, {.grpc = &methods}, {}, base::null_logger()).value();
  net::GrpcClient client(threads[0], {"unix://echo:1"}, {.connect_timeout = std::chrono::minutes(1)});
  threads.start();
  listener->start();

  std::promise<net::GrpcClient::Answer> answer;
  auto answered = answer.get_future();
  std::unique_ptr<net::GrpcClientCall> call;
  threads[0].post([&] {
    call = client.call({.path = "/test.Echo/Echo"}, "hello",
                       [&](net::GrpcClient::Answer got) { answer.set_value(std::move(got)); });
  });
  expect(answered.get() == "hello");
  listener.reset();
  threads.stop();
}

void load_a_missing_certificate() {
  const auto tls =
      net::Tls::load({.certificate = {.path = "missing.pem"}, .key = {.path = "missing.pem"}}, base::null_logger());
  expect(!tls && tls.error().message().contains("missing.pem"));
}

}  // namespace

int main() {
  const base::SystemClock clock;
  revoke_a_lease_with_a_key(clock);
  ask_for_an_unknown_peer(clock);
  call_an_echo_server(clock);
  load_a_missing_certificate();
}
