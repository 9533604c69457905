// Requests as odd members and strangers send them. The texts and statuses are those of etcd 3.7 (captured with curl).

#include <etcdpp/proto/raft_codec.h>

#include "message_stream.h"
#include "test_node.h"

using namespace etcdpp;
using namespace etcdpp::test;
using raft::MessageType;
using transport::DatabaseForm;

namespace {

const net::HttpHeaders kFriend{{"X-Server-From", "2"}, {"X-Server-Version", "3.7.1"}, {"X-Min-Cluster-Version", "3.0.0"}, {"X-Etcd-Cluster-ID", "c1"}, {"X-Raft-To", "1"}};

net::HttpHeaders with(std::string_view name, std::string value) {
  net::HttpHeaders headers = kFriend;
  for (auto& [key, old] : headers)
    if (key == name) old = std::move(value);
  return headers;
}

net::HttpHeaders plus(std::string name, std::string value) {
  net::HttpHeaders headers = kFriend;
  headers.emplace_back(std::move(name), std::move(value));
  return headers;
}

net::OutgoingRequest get(std::string target, net::HttpHeaders headers = kFriend) {
  net::OutgoingRequest request;
  request.target = std::move(target);
  request.headers = std::move(headers);
  return request;
}

net::OutgoingRequest post(std::string target, std::string body, net::HttpHeaders headers = kFriend) {
  net::OutgoingRequest request = get(std::move(target), std::move(headers));
  request.method = "POST";
  request.body = std::move(body);
  return request;
}

std::string frame_of(const raft::Message& message) {
  const std::string body = proto::encode_message(message);
  std::string frame(8, '\0');
  base::put_be64(frame.data(), body.size());
  return frame + body;
}

/// The status and the text of an answer: "404 invalid from".
std::string line_of(const Answer& answer) {
  if (!answer.error.empty()) return answer.error;
  std::string text = answer.body;
  if (!text.empty()) {
    CHECK(text.back() == '\n');
    text.pop_back();
  }
  return std::to_string(answer.status) + " " + text;
}

struct Server : Node {
  Server() : Node(1, 0, [](Node& node) { node.member.removed_members = {0xff4f}; }) {
    transport->add_peer(2, {"http://127.0.0.1:1"});
  }
  std::string ask_line(net::OutgoingRequest request) { return line_of(ask(url(), std::move(request))); }
};

}  // namespace

TEST_CASE("transport: streams are refused with etcd's texts, in its order") {
  Server server;
  const std::string stream = "/raft/stream/message/";
  CHECK(server.ask_line(get(stream + "ff4f")) == "410 removed member");
  CHECK(server.ask_line(get(stream + "1234")) == "404 error sender not found");
  CHECK(server.ask_line(get(stream + "zzz")) == "404 invalid from");
  CHECK(server.ask_line(get(stream)) == "404 invalid from");
  CHECK(server.ask_line(get("/raft/stream/other/1234")) == "404 invalid path");
  CHECK(server.ask_line(get(stream + "2", with("X-Raft-To", "3"))) == "412 to field mismatch");
  CHECK(server.ask_line(get(stream + "zzz", with("X-Etcd-Cluster-ID", "c2"))) == "412 cluster ID mismatch");
  CHECK(server.ask_line(get(stream + "2", with("X-Min-Cluster-Version", "3.8.0"))) == "412 incompatible version");
  CHECK(server.ask_line(get(stream + "2", with("X-Server-Version", "2.3.0"))) == "412 incompatible version");
  CHECK(server.ask_line(get(stream + "2", {})) == "412 incompatible version");
  CHECK(server.ask_line(post(stream + "2", "")) == "405 Method Not Allowed");
  const Answer refused = server.ask(server.url(), get(stream + "1234"));
  CHECK(refused.header("X-Etcd-Cluster-Id") == "c1");
  CHECK(refused.header("X-Server-Version") == "3.7.5");
  CHECK(refused.header("Content-Type") == "text/plain; charset=utf-8");
  CHECK(refused.header("X-Content-Type-Options") == "nosniff");
  const Answer opened = server.ask(server.url(), get(stream + "2"), false);
  CHECK(opened.status == 200);
  CHECK(opened.header("X-Server-Version") == "3.7.5");
}

TEST_CASE("transport: messages in requests are checked, and answered as by etcd") {
  Server server;
  const std::string good = proto::encode_message(message_of(MessageType::kHeartbeat, 2, 1, 3));
  const Answer taken = server.ask(server.url(), post("/raft", good));
  CHECK(taken.status == 204);
  CHECK(taken.header("X-Etcd-Cluster-Id") == "c1");
  CHECK(server.ask_line(post("/raft", "x")) == "400 error unmarshalling raft message");
  CHECK(server.ask_line(post("/raft", "x", with("X-Etcd-Cluster-ID", "1"))) == "412 cluster ID mismatch");
  CHECK(server.ask_line(get("/raft")) == "405 Method Not Allowed");
  CHECK(server.ask(server.url(), get("/raft")).header("Allow") == "POST");
  const std::string failed = "500 error processing raft message";
  CHECK(server.ask_line(post("/raft", proto::encode_message(message_of(MessageType::kHeartbeat, 2, 7, 3)))) == failed);
  CHECK(server.ask_line(post("/raft", proto::encode_message(message_of(MessageType::kHeartbeat, 0xff4f, 1, 3)))) == failed);
  // A snapshot without its database would destroy this member's state.
  CHECK(server.ask_line(post("/raft", proto::encode_message(message_of(MessageType::kSnap, 2, 1, 3)))) == failed);
  CHECK(server.member.seen().messages.size() == 1);
  const Answer probe = server.ask(server.url(), get("/raft/probing", {}));
  CHECK(probe.status == 200);
  CHECK(probe.body.starts_with("{\"OK\":true,\"Now\":\"20"));
}

TEST_CASE("transport: strangers cannot make this member know any number of others") {
  Server server;
  const std::string good = proto::encode_message(message_of(MessageType::kHeartbeat, 2, 1, 3));
  for (std::size_t i = 0; i < 2 * transport::Transport::kMostRemotes; ++i) {
    net::HttpHeaders headers = with("X-Server-From", base::hex(1000 + i));
    headers.emplace_back("X-PeerURLs", "http://127.0.0.1:1");
    CHECK(server.ask(server.url(), post("/raft", good, headers)).status == 204);
  }
  CHECK(server.transport->numbers().size() == 1 + transport::Transport::kMostRemotes);
}

TEST_CASE("transport: a database with a wrong beginning, or without its end, is not taken") {
  Server server;
  raft::Message snap = message_of(MessageType::kSnap, 2, 1, 3);
  snap.snapshot = std::make_shared<raft::Snapshot>(raft::Snapshot{{}, {{{1, 2}}, 10, 3}});
  CHECK(server.ask(server.url(), post("/raft/snapshot", frame_of(snap) + "database")).status == 204);
  CHECK(server.member.seen().databases == std::vector<std::string>{"database"});

  CHECK(server.ask_line(post("/raft/snapshot", "")) == "400 failed to decode raft message (unexpected EOF)");
  CHECK(server.ask_line(post("/raft/snapshot", frame_of(snap).substr(0, 20))) == "400 failed to decode raft message (unexpected EOF)");
  CHECK(server.ask_line(post("/raft/snapshot", std::string(100, '\xff'))).starts_with("400 failed to decode raft message ("));
  CHECK(server.ask_line(post("/raft/snapshot", frame_of(message_of(MessageType::kApp, 2, 1, 3)))) == "400 wrong raft message type");
  CHECK(server.ask_line(post("/raft/snapshot", frame_of(snap), with("X-Etcd-Cluster-ID", "1"))) == "412 cluster ID mismatch");
  snap.to = 9;
  CHECK(server.ask_line(post("/raft/snapshot", frame_of(snap))).starts_with("500 failed to process raft message ("));
  snap.to = 1;
  snap.from = 0xff4f;
  CHECK(server.ask_line(post("/raft/snapshot", frame_of(snap))).starts_with("500 failed to process raft message ("));
  CHECK(server.member.seen().databases.size() == 1);
  CHECK(server.member.seen().broken_databases == 0);

  // The sender goes in the middle. Afterwards, the next database is taken.
  snap.from = 2;
  struct Nobody final : net::HttpClientHandler {
    void on_head(unsigned, const net::HttpHeaders&) override {}
    void on_body(std::string_view) override {}
    void on_end() override {}
    void on_failed(const std::string&) override {}
  } nobody;
  std::unique_ptr<net::HttpClientCall> half;
  net::OutgoingRequest request = post("/raft/snapshot", "");
  request.streamed = true;
  server.threads[0].post([&] {
    half = server.client->send(server.url(), request, nobody);
    half->write(frame_of(snap) + "half a data");
  });
  REQUIRE(eventually([&] { return server.transport->numbers().at(0).snapshots_received.underway == 1; }));
  CHECK(server.ask_line(post("/raft/snapshot", frame_of(snap) + "second")) == "500 failed to save KV snapshot (another snapshot is arriving)");
  server.threads.run_in_each([&](net::IoThread&) { half.reset(); });
  CHECK(server.member.eventually([](const auto& seen) { return seen.broken_databases == 1; }));
  REQUIRE(eventually([&] { return server.transport->numbers().at(0).snapshots_received.underway == 0; }));
  CHECK(server.ask(server.url(), post("/raft/snapshot", frame_of(snap) + "third")).status == 204);

  // The sender falls silent in the middle, and its connection stays. Another sender need not wait a minute.
  server.threads[0].post([&] {
    half = server.client->send(server.url(), request, nobody);
    half->write(frame_of(snap) + "half a data");
  });
  REQUIRE(eventually([&] { return server.transport->numbers().at(0).snapshots_received.underway == 1; }));
  CHECK(eventually([&] { return server.ask(server.url(), post("/raft/snapshot", frame_of(snap) + "fourth")).status == 204; }));
  server.threads.run_in_each([&](net::IoThread&) { half.reset(); });
}

TEST_CASE("transport: only an etcdpp that does not announce users lacks them") {
  Server server;
  const auto lacks_with = [&](const net::HttpHeaders& headers) {
    server.ask(server.url(), post("/raft", proto::encode_message(message_of(MessageType::kHeartbeat, 2, 1, 3)), headers), false);
    return server.transport->lacks_users(2);
  };
  const net::HttpHeaders old = plus("X-Etcdpp-Takes-Database", "application/vnd.etcdpp.rows.v1");
  net::HttpHeaders upgraded = old;
  upgraded.push_back({"X-Etcdpp-Applies", "later,users"});
  CHECK(!server.transport->lacks_users(2));
  CHECK(lacks_with(old));
  CHECK(!lacks_with(upgraded));
  CHECK(lacks_with(old));
  CHECK(!lacks_with(plus("User-Agent", "Go-http-client/1.1")));
}

TEST_CASE("transport: a member takes rows as long as it says so") {
  Server server;
  const std::string good = proto::encode_message(message_of(MessageType::kHeartbeat, 2, 1, 3));
  const auto after = [&](net::OutgoingRequest request) {
    server.ask(server.url(), std::move(request), false);
    return server.transport->form_taken_by(2);
  };
  const net::HttpHeaders ours = plus("X-Etcdpp-Takes-Database", "application/vnd.etcdpp.rows.v1");
  CHECK(server.transport->form_taken_by(2) == DatabaseForm::kBolt);
  CHECK(after(post("/raft", good, ours)) == DatabaseForm::kRows);
  // An etcd with the same id has taken its place, and then the other way round.
  CHECK(after(post("/raft", good)) == DatabaseForm::kBolt);
  CHECK(after(get("/raft/stream/message/2", ours)) == DatabaseForm::kRows);
  CHECK(after(get("/raft/stream/message/2")) == DatabaseForm::kBolt);
  CHECK(after(post("/raft", good, plus("X-Etcdpp-Takes-Database", "application/vnd.etcdpp.rows.v2"))) == DatabaseForm::kBolt);
  // Others do not count.
  CHECK(after(post("/raft", good, ours)) == DatabaseForm::kRows);
  CHECK(after(post("/raft", good, with("X-Server-From", "3"))) == DatabaseForm::kRows);
  CHECK(after(post("/raft", good, with("X-Etcd-Cluster-ID", "1"))) == DatabaseForm::kRows);
  CHECK(server.transport->form_taken_by(99) == DatabaseForm::kBolt);
}

TEST_CASE("transport: a database of an unknown form is refused, and the answer names the form") {
  Server server;
  raft::Message snap = message_of(MessageType::kSnap, 2, 1, 3);
  snap.snapshot = std::make_shared<raft::Snapshot>(raft::Snapshot{{}, {{{1, 2}}, 10, 3}});
  const std::string body = frame_of(snap) + "database";
  const auto typed = [&](std::string path, std::string type) { return server.ask_line(post(std::move(path), body, plus("Content-Type", std::move(type)))); };
  CHECK(typed("/raft/snapshot/rows", "application/vnd.etcdpp.rows.v2") ==
        "415 this member takes no database of the type application/vnd.etcdpp.rows.v2 at /raft/snapshot/rows");
  CHECK(typed("/raft/snapshot/rows", "application/octet-stream").starts_with("415 "));
  CHECK(typed("/raft/snapshot", "application/vnd.etcdpp.rows.v1").starts_with("415 "));
  CHECK(server.member.seen().forms.empty());
  CHECK(typed("/raft/snapshot/rows", "application/vnd.etcdpp.rows.v1") == "204 ");
  CHECK(typed("/raft/snapshot", "application/octet-stream") == "204 ");
  CHECK(server.member.seen().forms == std::vector{DatabaseForm::kRows, DatabaseForm::kBolt});
}
