#include <doctest/doctest.h>

#include <etcdpp/raft/errc.h>
#include <etcdpp/raft/floor.h>
#include <etcdpp/raft/raw_node.h>

namespace etcdpp::raft {
namespace {

TEST_CASE("floor: the term of an entry counts before its index") {
  const Floor exact{.term = 5, .log_term = 4, .index = 10};
  CHECK(exact.reached_by(4, 10));
  CHECK(exact.reached_by(5, 1));
  CHECK_FALSE(exact.reached_by(4, 9));
  CHECK_FALSE(exact.reached_by(3, 99));
  CHECK_FALSE(Floor::above(5).reached_by(5, 1'000'000));
  CHECK(Floor::above(5).reached_by(6, 1));
}

TEST_CASE("floor: a second loss keeps the higher term and the higher entry") {
  const Floor first = Floor::above(5);
  const Floor second{.term = 7, .log_term = 2, .index = 3};
  const Floor both{.term = 7, .log_term = 5, .index = kNoLimit};
  CHECK(first.joined_with(second) == both);
  CHECK(second.joined_with(first) == both);
}

TEST_CASE("floor: a node that has lost its log cannot begin a new cluster") {
  MemoryStorage storage;
  auto node = RawNode::create({.id = 1, .storage = &storage, .floor = Floor::above(5)});
  REQUIRE(node);
  const std::vector<Peer> alone{{.id = 1}};
  CHECK(node->bootstrap(alone).error().code == Errc::kBootstrapNonEmpty);
}

TEST_CASE("floor: a node that could not tell its new term to an old leader is refused") {
  MemoryStorage storage;
  const Config silent{.id = 1, .storage = &storage, .check_quorum = false, .pre_vote = false, .floor = Floor::above(5)};
  CHECK(silent.validate().error().code == Errc::kBadConfig);
  const Config last_term{.id = 1, .storage = &storage, .floor = Floor::above(kNoLimit)};
  CHECK(last_term.validate().error().code == Errc::kBadConfig);
}

TEST_CASE("floor: the only voter campaigns when it is held back, but not under a floor") {
  MemoryStorage storage;
  REQUIRE(storage.apply_snapshot({.metadata = {.conf_state = {.voters = {1}}, .index = 2, .term = 1}}));
  auto held = RawNode::create({.id = 1, .storage = &storage});
  REQUIRE(held);
  held->hold_back(true);
  CHECK(held->may_campaign_alone());
  auto refilling = RawNode::create({.id = 1, .storage = &storage, .floor = Floor::above(1)});
  REQUIRE(refilling);
  CHECK_FALSE(refilling->may_campaign_alone());
}

}  // namespace
}  // namespace etcdpp::raft
