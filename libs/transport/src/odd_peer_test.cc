// A transport that opens its streams at something that is no good member.

#include <etcdpp/proto/raft_codec.h>

#include "stream_kind.h"
#include "test_node.h"

using namespace etcdpp;
using namespace etcdpp::test;

namespace {

/// A server that answers each stream with the same bytes.
class OddPeer {
 public:
  OddPeer(unsigned status, std::string body, net::HttpHeaders headers = {{"X-Server-Version", "3.7.1"}}) {
    http.handle("/raft/stream/", [this, status, body, headers](net::HttpExchangePtr exchange) {
      ++asked;
      if (status != 200) return exchange->respond({status, headers, body, {}});
      exchange->begin(200, headers);
      exchange->write(body);
      const std::lock_guard lock(mutex);
      held.push_back(std::move(exchange));  // The stream stays open.
    });
    auto opened = net::Listener::open("http://127.0.0.1:0", threads, {nullptr, &http}, limits, base::null_logger());
    REQUIRE(opened);
    listener = std::move(*opened);
    threads.start();
    listener->start();
  }
  ~OddPeer() {
    threads.run_in_each([&](net::IoThread&) { held.clear(); });
    listener->stop({});
    listener.reset();
    threads.stop();
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(listener->port()); }

  base::SystemClock clock;
  net::Limits limits;
  net::HttpServer http;
  std::mutex mutex;
  std::vector<net::HttpExchangePtr> held;
  std::atomic<std::size_t> asked = 0;
  net::IoThreads threads{1, clock};
  std::unique_ptr<net::Listener> listener;
};

std::string frame(const std::string& body) {
  std::string bytes(8, '\0');
  base::put_be64(bytes.data(), body.size());
  return bytes + body;
}

}  // namespace

TEST_CASE("transport: a stream of garbage ends, and is opened again, but not too often") {
  for (const std::string& garbage : {std::string("this is no stream at all"), std::string(100, '\xff'), "\x02" + frame("\x0b"), frame("\x0b")}) {
    OddPeer odd(200, garbage);
    Node node(1);
    node.transport->add_peer(2, {odd.url()});
    const auto begin = std::chrono::steady_clock::now();
    REQUIRE(eventually([&] { return odd.asked >= 8; }));
    // At most ten a second for each of the two streams, and the first ones at once.
    CHECK(std::chrono::steady_clock::now() - begin > std::chrono::milliseconds(250));
    CHECK(node.member.seen().messages.empty());
    CHECK(node.transport->numbers().at(0).received_failures > 0);
  }
}

TEST_CASE("transport: a message for another member, or of a removed one, is not taken") {
  OddPeer odd(200, frame(proto::encode_message(message_of(raft::MessageType::kHeartbeat, 2, 5, 1))) +
                       frame(proto::encode_message(message_of(raft::MessageType::kHeartbeat, 9, 1, 1))) +
                       frame(proto::encode_message(message_of(raft::MessageType::kHeartbeat, 2, 1, 4))));
  Node node(1, 0, [](Node& self) { self.member.removed_members = {9}; });
  node.transport->add_peer(2, {odd.url()});
  REQUIRE(node.member.eventually([](const auto& seen) { return !seen.messages.empty(); }));
  for (const raft::Message& message : node.member.seen().messages) CHECK(message.term == 4);
}

TEST_CASE("transport: refusals of a peer are understood") {
  const auto meets = [](unsigned status, const std::string& text, net::HttpHeaders headers = {{"X-Server-Version", "3.7.1"}}) {
    OddPeer odd(status, text, std::move(headers));
    Node node(1);
    node.transport->add_peer(2, {odd.url()});
    REQUIRE(eventually([&] { return odd.asked >= 6; }));
    CHECK(!node.transport->active_since(2));
    CHECK(node.logger.count("request sent was refused by remote peer") <= 2);
    return node.member.seen().removed > 0;
  };
  const net::HttpHeaders of_member{{"X-Server-Version", "3.7.1"}, {"X-Etcd-Cluster-ID", base::hex(Node::kCluster)}};
  CHECK(meets(410, "removed member\n", of_member));
  CHECK(meets(403, R"({"message":"cannot process message from removed member"})", of_member));
  CHECK(!meets(403, R"({"message":"cannot process message to mismatch member"})", of_member));
  // A proxy, or a member of another cluster, has the address.
  CHECK(!meets(403, "Forbidden", {}));
  CHECK(!meets(410, "removed member\n", {{"X-Etcd-Cluster-ID", "abc"}}));
  CHECK(!meets(412, "cluster ID mismatch\n"));
  CHECK(!meets(404, "error sender not found\n"));
  CHECK(!meets(500, std::string(100'000, 'x')));
  // An etcd before 2.1 has no such streams.
  CHECK(!meets(200, std::string(1000, '\0'), {}));
}

TEST_CASE("transport: another URL of a peer is used when one does not answer") {
  Node a(1), b(2);
  a.transport->add_peer(2, {"http://127.0.0.1:1", "not a URL", b.url()});
  b.transport->add_peer(1, {a.url()});
  CHECK(a.has_streams(4));
}

TEST_CASE("transport: the answers of a peer say which databases it takes") {
  OddPeer ours(404, "", {{"X-Server-Version", "3.7.4"}, {"X-Etcdpp-Takes-Database", "application/vnd.etcdpp.rows.v1"}}), etcd(404, "");
  Node node(1);
  node.transport->add_peer(2, {ours.url()});
  CHECK(eventually([&] { return node.transport->form_taken_by(2) == transport::DatabaseForm::kRows; }));
  node.transport->update_peer(2, {etcd.url()});
  CHECK(eventually([&] { return node.transport->form_taken_by(2) == transport::DatabaseForm::kBolt; }));
  node.transport->update_peer(2, {ours.url()});
  CHECK(eventually([&] { return node.transport->form_taken_by(2) == transport::DatabaseForm::kRows; }));
  node.transport->remove_peer(2);
  CHECK(eventually([&] { return node.transport->form_taken_by(2) == transport::DatabaseForm::kBolt; }));
}
