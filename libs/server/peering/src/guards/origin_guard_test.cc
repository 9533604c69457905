#include <etcdpp/peering/origin_guard.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

using enum raft::MessageType;

/// Member 1 of cluster c1, with the three first entries. The others answer at once.
struct GuardedMember {
  struct Other {
    std::string version = "not_decided";
    int revision = 1;
    std::string cluster = "c1";
  };

  void answer(raft::NodeId id, const std::string& path, Done<PeerAnswer> done) {
    if (!others.contains(id)) return done(base::Error(std::make_error_code(std::errc::host_unreachable)));
    const Other& other = others[id];
    if (path == "/version") return done(PeerAnswer{200, {}, R"({"etcdcluster":")" + other.version + "\"}"});
    const std::string body = R"({"header":{"revision":)" + std::to_string(other.revision) + "}}";
    done(PeerAnswer{200, {{"X-Etcd-Cluster-ID", other.cluster}}, body});
  }
  /// The members that get the requests for votes.
  std::vector<raft::NodeId> campaign() {
    std::vector<raft::Message> messages{{.type = kPreVote, .to = 2}, {.type = kVote, .to = 3}};
    std::erase_if(messages, [this](const raft::Message& message) { return !guard.admits_outgoing(message); });
    std::vector<raft::NodeId> asked;
    for (const raft::Message& message : std::exchange(sent, {})) asked.push_back(message.to);
    for (const raft::Message& message : messages) asked.push_back(message.to);
    return asked;
  }
  raft::MessageType admit(raft::Message message) {
    REQUIRE(guard.admits_incoming(message));
    return message.type;
  }
  bool admit_snapshot(raft::NodeId from, raft::Index index) {
    const raft::Snapshot snapshot{.metadata = {.index = index}};
    raft::Message message{.type = kSnap, .from = from, .snapshot = std::make_shared<const raft::Snapshot>(snapshot)};
    return guard.admit_snapshot(message).has_value();
  }
  bool takes_entries() {
    return admit({.type = kApp, .to = 1, .from = 2, .term = 2, .log_term = 1, .index = 3}) == kApp;
  }

  std::map<raft::NodeId, Other> others;
  std::vector<raft::Message> sent;
  std::atomic<std::uint64_t> applied{3};
  OriginGuard guard{3,
                    {.cluster_id = 0xc1,
                     .applied = applied,
                     .logger = base::null_logger(),
                     .ask = [this](raft::NodeId id, const net::OutgoingRequest& request,
                                   Done<PeerAnswer> done) { answer(id, request.target, std::move(done)); },
                     .send = [this](raft::Message message) { sent.push_back(std::move(message)); }}};
};

TEST_CASE_FIXTURE(GuardedMember, "origin guard: empty members elect no leader beside a restored cluster") {
  others[2] = {.version = "3.7.0", .cluster = "7000000c1"};
  others[3] = {};
  CHECK(campaign().empty());
}

TEST_CASE_FIXTURE(GuardedMember, "origin guard: only members that say they are empty are asked for votes") {
  CHECK(campaign().empty());
  others[3] = {};
  CHECK(campaign() == std::vector<raft::NodeId>{3});
  others[2] = {.version = "3.7.0", .cluster = "c2"};
  CHECK(campaign() == std::vector<raft::NodeId>{3});
}

TEST_CASE_FIXTURE(GuardedMember, "origin guard: after a member with data, nobody is asked for votes") {
  SUBCASE("it has a version") {
    others[2] = {.version = "3.7.0"};
  }
  SUBCASE("it has keys") {
    others[2] = {.revision = 2};
  }
  others[3] = {};
  CHECK(campaign().empty());
  others.erase(2);
  CHECK(campaign().empty());
  applied = 4;
  CHECK(campaign() == std::vector<raft::NodeId>{2, 3});
}

TEST_CASE_FIXTURE(GuardedMember, "origin guard: a leader hears of an empty log until the doubt ends") {
  CHECK(admit({.type = kHeartbeat, .to = 1, .from = 2, .term = 2}) == kHeartbeat);
  CHECK_FALSE(takes_entries());
  REQUIRE(sent.size() == 1);
  CHECK((sent[0].type == kAppResp && sent[0].reject && sent[0].index == 3 && sent[0].reject_hint == 0));
  CHECK((sent[0].to == 2 && sent[0].from == 1 && sent[0].term == 2));
  SUBCASE("it sends the first entries") {
    CHECK(admit({.type = kApp, .index = 0}) == kApp);
  }
  SUBCASE("it has had an acknowledgement") {
    admit({.type = kHeartbeat, .commit = 3});
  }
  SUBCASE("its database is installed") {
    CHECK(admit_snapshot(2, 4));
    applied = 4;
  }
  CHECK(takes_entries());
}

TEST_CASE_FIXTURE(GuardedMember, "origin guard: a restored database that ends with the first entries is refused") {
  others[2] = {.version = "3.7.0"};
  CHECK_FALSE(admit_snapshot(2, 3));
  CHECK_FALSE(admit_snapshot(2, 3));
}

TEST_CASE_FIXTURE(GuardedMember, "origin guard: an empty leader without its first entries is followed") {
  others[2] = {};
  CHECK_FALSE(admit_snapshot(2, 3));
  CHECK(takes_entries());
}

}  // namespace
}  // namespace etcdpp::server
