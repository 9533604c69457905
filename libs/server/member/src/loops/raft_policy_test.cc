#include <etcdpp/member/loops/raft_policy.h>

#include <optional>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;
using enum raft::MessageType;

/// Member 2 of a new cluster, whose storage is always done at once.
struct PolicyOfMember {
  explicit PolicyOfMember(const std::vector<raft::Peer>& members = {{1}, {2}, {3}}) {
    REQUIRE(raft.bootstrap(members));
    settle();
  }
  void settle() {
    while (raft.has_ready()) {
      raft::Ready ready = raft.ready();
      REQUIRE(log.append(ready.entries));
      for (const raft::Entry& entry : ready.committed_entries)
        if (const auto change = raft::decode_conf_change(entry)) REQUIRE(raft.apply_conf_change(*change));
      raft.advance();
    }
  }
  static raft::Message message(raft::MessageType type, raft::NodeId from, raft::Term term) {
    return {.type = type, .to = 2, .from = from, .term = term};
  }
  void receive(raft::Message received) {
    REQUIRE(raft.step(std::move(received)));
    settle();
  }
  /// Both others vote for this member, and store its log.
  void lead() {
    raft.campaign();
    settle();
    receive(message(kVoteResp, 1, raft.term()));
    for (const raft::NodeId id : {1U, 3U})
      receive({.type = kAppResp, .to = 2, .from = id, .term = raft.term(), .index = log.last_index()});
    REQUIRE(role() == raft::Role::kLeader);
  }
  raft::Role role() const { return raft.soft_state().role; }
  void transfer(raft::NodeId to) {
    const auto disk_space_of = [](raft::NodeId id) { return id == 1 ? DiskSpace::kDiskFull : DiskSpace::kEnough; };
    policy.transfer_leadership({to, now + 5s, disk_space_of, [this](base::Result<> result) { answer = result; }});
  }

  raft::MemoryStorage log;
  raft::RawNode raft = raft::RawNode::create({.id = 2, .storage = &log, .pre_vote = false}).value();
  NoPeers peers;  // all are connected
  RaftPolicy policy{raft, log, peers, config::Config{}, base::null_logger()};
  base::Instant now{100s};
  std::optional<base::Result<>> answer;
};

}  // namespace

TEST_CASE("raft policy: a member without disk space takes only heartbeats, and does not campaign") {
  PolicyOfMember member;
  const auto admits = [&member](raft::MessageType type, DiskStatus disk) {
    return member.policy.judge(PolicyOfMember::message(type, 1, 2), member.now, disk, 0).admitted;
  };
  const DiskStatus full{.own = DiskSpace::kNone};
  for (const raft::MessageType type : {kApp, kProp, kVote, kPreVote, kTimeoutNow}) {
    CHECK(admits(type, {}));
    CHECK_FALSE(admits(type, full));
  }
  CHECK(admits(kHeartbeat, full));
  CHECK_FALSE(RaftPolicy::lets_raft_tick(full, false));
  CHECK(RaftPolicy::lets_raft_tick(full, true));

  // With deleted files, only a leader still listens.
  CHECK_FALSE(admits(kHeartbeat, {.files_deleted = true}));
  member.lead();
  CHECK(admits(kHeartbeatResp, {.files_deleted = true}));
}

TEST_CASE("raft policy: a leader that contradicts a committed entry is reported") {
  PolicyOfMember member;
  const raft::Message append{.type = kApp, .to = 2, .from = 1, .term = 3, .log_term = 2, .index = 3};
  const RaftPolicy::Verdict verdict = member.policy.judge(append, member.now, {}, 3);
  CHECK_FALSE(verdict.admitted);
  CHECK(verdict.contradiction == 3);
}

TEST_CASE("raft policy: the only voter campaigns at once, and no other member does") {
  PolicyOfMember alone({raft::Peer{.id = 2}});
  CHECK(alone.policy.campaign_if_due(alone.now));
  PolicyOfMember member;
  CHECK_FALSE(member.policy.campaign_if_due(member.now));
}

TEST_CASE("raft policy: when the leader's process has ended, the voters campaign in the order of their ids") {
  for (const raft::NodeId leader : {1U, 3U}) {
    PolicyOfMember member;
    member.receive(PolicyOfMember::message(kHeartbeat, leader, 2));
    member.policy.succession().begin(member.now, {});
    CHECK(member.policy.campaign_if_due(member.now) == (leader == 1));
    CHECK(member.policy.campaign_if_due(member.now + 30ms) == (leader == 3));
    CHECK(member.role() == raft::Role::kPreCandidate);
  }
}

TEST_CASE("raft policy: the leadership goes to the member with the most disk space") {
  PolicyOfMember member;
  member.transfer(raft::kNone);
  CHECK(member.answer->error().code == Errc::kNotLeader);
  member.lead();
  member.transfer(9);
  CHECK(member.answer->error().code == Errc::kBadTransferee);

  member.answer.reset();
  member.transfer(raft::kNone);
  CHECK(member.raft.status().lead_transferee == 3);
  member.policy.tick(member.now + 1s, {});
  REQUIRE_FALSE(member.answer.has_value());
  SUBCASE("it succeeds when that member leads") {
    member.receive(PolicyOfMember::message(kHeartbeat, 3, member.raft.term() + 1));
    member.policy.leader_changed();
    CHECK(member.answer.value().has_value());
  }
  SUBCASE("it fails at its deadline") {
    member.policy.tick(member.now + 6s, {});
    CHECK(member.answer.value().error().code == Errc::kTimeoutLeaderTransfer);
  }
}

TEST_CASE("raft policy: a leader whose commits hang hands over, unless slow syncs or a full disk explain it") {
  const auto hands_over = [](const RaftPolicy::Health& health) {
    PolicyOfMember member;
    member.lead();
    member.policy.tick(member.now, health);
    member.policy.tick(member.now + 2s, health);
    return member.raft.status().lead_transferee != raft::kNone;
  };
  CHECK(hands_over({.uncommitted_for = 6s}));
  CHECK(hands_over({.uncommitted_for = 2s, .apply_waits = true}));
  CHECK_FALSE(hands_over({.uncommitted_for = 2s}));
  CHECK_FALSE(hands_over({.sync = 1s, .uncommitted_for = 6s, .apply_waits = true}));
  CHECK_FALSE(hands_over({.disk = {.own = DiskSpace::kReserve}, .uncommitted_for = 6s}));
}

}  // namespace etcdpp::server
