#include <etcdpp/peering/message_filters.h>

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/peering/origin_guard.h>
#include <etcdpp/peering/rollback_guard.h>

namespace etcdpp::server {
namespace {

/// Drops the messages from and to one member, as the restore guard does with a stranger.
struct Distrust final : MessageFilter {
  explicit Distrust(raft::NodeId id) : peer(id) {}
  bool admits_incoming(raft::Message& message) override { return message.from != peer; }
  bool admits_outgoing(const raft::Message& message) override { return message.to != peer; }
  raft::NodeId peer;
};

TEST_CASE("message filters: a second filter does not replace the first") {
  Distrust first(2);
  Distrust second(3);
  MessageFilters filters;
  filters.add(first);
  filters.add(second);
  for (const raft::NodeId peer : {2U, 3U, 4U}) {
    CAPTURE(peer);
    raft::Message incoming{.to = 1, .from = peer};
    CHECK(filters.admits_incoming(incoming) == (peer == 4));
    CHECK(filters.admit_snapshot(incoming).has_value() == (peer == 4));
    CHECK(filters.admits_outgoing({.to = peer, .from = 1}) == (peer == 4));
  }
}

TEST_CASE("message filters: no vote is given or requested before every guard agrees") {
  MessageFilters filters;
  std::vector<raft::NodeId> heard;
  std::vector<raft::NodeId> asked;
  const auto receive = [&](raft::Message message) {
    if (filters.admits_incoming(message)) heard.push_back(message.from);
  };
  Distrust distrust(2);
  const MemberState state;
  net::HttpServer peer_port;
  std::move_only_function<void(RollbackGuard::Answers)> answer;
  RollbackGuard rollback(RollbackGuard::Start{.term = 1, .last_index = 3, .founded_now = true}, peer_port,
                         {.member = state,
                          .ask_others = [&](const net::OutgoingRequest&, auto then) { answer = std::move(then); },
                          .release = receive,
                          .on_rollback = [](const std::string& evidence) { FAIL(evidence); }});
  OriginGuard origin(
      3, {.applied = state.applied,
          .logger = base::null_logger(),
          .ask = [&](raft::NodeId id, const net::OutgoingRequest&, Done<PeerAnswer>) { asked.push_back(id); },
          .send = [](const raft::Message&) { FAIL("no peer has said that it is empty"); }});
  filters.add(distrust);
  filters.add(rollback);
  filters.add(origin);

  for (const raft::NodeId peer : {2U, 3U, 4U}) {
    receive({.type = raft::MessageType::kVote, .to = 1, .from = peer, .term = 2});
    CHECK_FALSE(filters.admits_outgoing({.type = raft::MessageType::kVote, .to = peer, .from = 1, .term = 2}));
  }
  CHECK(asked == std::vector<raft::NodeId>{3, 4});
  CHECK(heard.empty());
  // A message that one guard releases must still pass the others.
  distrust.peer = 4;
  answer({});
  CHECK(heard == std::vector<raft::NodeId>{3});
}

}  // namespace
}  // namespace etcdpp::server
