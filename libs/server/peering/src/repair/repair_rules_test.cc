#include <etcdpp/peering/repair_rules.h>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

namespace etcdpp::server {
namespace {

using Files = PeerHealth::Files;

PeerHealth healthy_peer(const std::vector<raft::NodeId>& voters = {1, 2, 3}) {
  PeerHealth peer{Files::kSound, PeerHealth::Details{.can_vote = true,
                                                     .can_donate = true,
                                                     .verified = true,
                                                     .applied = 10,
                                                     .last_term = 2,
                                                     .last_index = 10,
                                                     .database_bytes = 100}};
  for (const raft::NodeId id : voters) peer.members.emplace_back().id = id;
  return peer;
}

struct SecondOfThree {
  bool may_stop() const { return decide_turn(situation).obstacle.empty(); }

  RepairSituation situation{.self = 2,
                            .claimed_turn = true,
                            .recent_index = 10,
                            .other_voters = {{1, healthy_peer()}, {3, healthy_peer()}},
                            .database_bytes = 100,
                            .wal_bytes = 50,
                            .free_bytes = 1000};
  PeerHealth& first = situation.other_voters[1];
  PeerHealth& third = situation.other_voters[3];
};

TEST_CASE_FIXTURE(SecondOfThree, "repair rules: the quorum needs voters that respond, can write and have caught up") {
  REQUIRE(may_stop());
  SUBCASE("down") {
    first = {};
  }
  SUBCASE("refilling") {
    first.files = Files::kRefilling;
  }
  SUBCASE("full disk") {
    first.details->can_vote = false;
  }
  SUBCASE("lagging") {
    first.details->applied = 9;
  }
  SUBCASE("two voters") {
    situation.other_voters.erase(1);
  }
  CHECK_FALSE(may_stop());
  CHECK_FALSE(decide_turn(situation).claim);
}

TEST_CASE_FIXTURE(SecondOfThree, "repair rules: damaged members vote, and only a refill needs a verified donor") {
  first.files = third.files = Files::kDamaged;
  first.details->can_donate = false;
  CHECK(may_stop());
  third.details->verified = false;
  CHECK_FALSE(may_stop());
  CHECK(decide_turn(situation).verify_donors);
  third.details.reset();
  CHECK_FALSE(may_stop());
  situation.action = repair::Action::kRewriteLog;
  CHECK(may_stop());
  third.files = Files::kSound;
  situation.action = repair::Action::kRefill;
  CHECK(may_stop());
  situation.action = repair::Action::kRefuse;
  CHECK_FALSE(may_stop());
}

TEST_CASE_FIXTURE(SecondOfThree, "repair rules: a claim comes before the stop, and the higher ID yields") {
  situation.claimed_turn = false;
  CHECK_FALSE(may_stop());
  CHECK(decide_turn(situation).claim);
  situation.claimed_turn = third.details->claims_turn = true;
  CHECK_FALSE(may_stop());
  CHECK(decide_turn(situation).claim);
  first.details->claims_turn = true;
  CHECK_FALSE(decide_turn(situation).claim);
}

TEST_CASE_FIXTURE(SecondOfThree, "repair rules: the largest snapshot and the WAL must fit") {
  situation.free_bytes = 150;
  REQUIRE(may_stop());
  SUBCASE("a larger donor") {
    third.details->database_bytes = 101;
  }
  SUBCASE("a bbolt file") {
    third.details.reset();
  }
  SUBCASE("a WAL disk") {
    situation.free_wal_bytes = 49;
  }
  CHECK_FALSE(may_stop());
  situation.action = repair::Action::kReplay;
  CHECK(may_stop());
}

TEST_CASE("repair rules: only the leader or a quorum proves a removal") {
  PeerHealth denies = healthy_peer({1, 3});
  CHECK_FALSE(proves_removal({denies, PeerHealth()}, 2, 3));
  CHECK(proves_removal({denies, denies}, 2, 3));
  denies.details->leads = true;
  denies.details->applied = 11;
  CHECK(proves_removal({denies, healthy_peer()}, 2, 3));
  denies.details->applied = 9;
  CHECK_FALSE(proves_removal({denies, healthy_peer()}, 2, 3));
}

TEST_CASE("repair rules: files are given up only if a leader can be elected afterwards") {
  const std::vector<PeerHealth> of_two{healthy_peer({1, 2})};
  CHECK(choose_donor(of_two, 2, {2, 2, 10}) == of_two.data());
  CHECK(choose_donor(of_two, 2, {2, 2, 11}) == nullptr);

  std::vector<PeerHealth> of_three{healthy_peer(), PeerHealth()};
  of_three[0].id = 1;
  CHECK(choose_donor(of_three, 2, {2, 2, 10}) == of_three.data());
  CHECK(choose_donor(of_three, 2, {2, 2, 11}) == nullptr);
  CHECK(choose_donor(of_three, 4, {}) == nullptr);

  // The same voter at two addresses is no quorum.
  of_three[1] = of_three[0];
  CHECK(choose_donor(of_three, 2, {2, 2, 11}) == nullptr);
  of_three[1].id = 3;
  CHECK(choose_donor(of_three, 2, {2, 2, 11}) == of_three.data());
  of_three[1].details->can_vote = of_three[1].details->can_donate = false;
  CHECK(choose_donor(of_three, 2, {2, 2, 11}) == nullptr);

  // etcd does not tell where its log ends.
  of_three[0].details.reset();
  CHECK(choose_donor(of_three, 2, {2, 2, 10}) == nullptr);
  of_three[1].details.reset();
  CHECK(choose_donor(of_three, 2, {2, 2, 11}) == of_three.data());
}

TEST_CASE("repair rules: failed donors pass the leadership through all replicating voters") {
  raft::Status status{.id = 1};
  for (raft::NodeId id = 1; id <= 5; ++id)
    status.progress.push_back({.id = id, .state = raft::ProgressState::kReplicate});
  status.progress[2].state = raft::ProgressState::kSnapshot;
  status.progress[4].is_learner = true;
  for (const raft::NodeId expected : {2U, 4U, 1U}) {
    status.id = next_donor(status);
    CHECK(status.id == expected);
  }
}

TEST_CASE("peer health: the header allows new fields, and survives mutations") {
  const PeerHealth::Details details = *healthy_peer().details;
  CHECK((decode_health("new=x " + encode_health(details)) == details));
  CHECK_FALSE(decode_health("").has_value());
  CHECK_FALSE(decode_health(encode_health(details) + std::string(30, '9')).has_value());
  base::Random random(1);
  for (int i = 0; i < 5000; ++i) {
    std::string text = encode_health(details);
    text[random.below(text.size())] = static_cast<char>(random.next());
    if (random.one_in(4)) text.resize(random.below(text.size()));
    if (const auto other = decode_health(text)) CHECK((decode_health(encode_health(*other)) == other));
  }
}

}  // namespace
}  // namespace etcdpp::server
