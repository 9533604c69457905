#include <etcdpp/repair/decision.h>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

namespace etcdpp::repair {
namespace {

/// One of three members, whose log ends with entry 40 of term 6, in term 7.
Facts one_of_three() {
  return {.has_other_voters = true, .voters = 3, .highest_term = 7, .end_of_log = std::pair(6U, 40U)};
}

Decision refill(raft::Floor floor) {
  return {.action = Action::kRefill, .floor = floor};
}

TEST_CASE("decision: the mildest repair is chosen") {
  Facts facts = one_of_three();
  CHECK(decide(facts).action == Action::kNone);
  facts.database_damaged = facts.log_has_history = true;
  CHECK(decide(facts).action == Action::kReplay);
  facts.replayed_recently = true;
  CHECK(decide(facts) == refill({7, 6, 40}));

  facts = one_of_three();
  facts.log_damaged = facts.rest_is_intact = true;
  CHECK(decide(facts).action == Action::kRewriteLog);
  facts.database_damaged = true;
  CHECK(decide(facts) == refill({7, 6, 40}));
  facts.end_of_log.reset();
  CHECK(decide(facts) == refill(raft::Floor::above(7)));
  facts.voters = 2;
  CHECK(decide(facts).reason == Reason::kNoMajority);
}

TEST_CASE("decision: a shadow repairs itself only from its own files") {
  Facts facts = one_of_three();
  facts.shadow = facts.database_damaged = facts.log_has_history = true;
  CHECK(decide(facts).action == Action::kReplay);
  facts.log_has_history = false;
  CHECK(decide(facts).reason == Reason::kShadow);
  facts.mode = Mode::kReplace;
  facts.highest_term.reset();
  CHECK(decide(facts).reason == Reason::kShadow);
}

TEST_CASE("decision: a second refill keeps the first floor, and needs the operator within the interval") {
  Facts facts = one_of_three();
  facts.database_damaged = true;
  facts.floor = raft::Floor::above(6);
  CHECK(decide(facts) == refill({7, 6, raft::kNoLimit}));
  facts.refilled_recently = true;
  CHECK(decide(facts).reason == Reason::kTooOften);
  facts.requested = true;
  facts.mode = Mode::kOff;
  CHECK(decide(facts).action == Action::kRefill);
}

TEST_CASE("decision: a member that does not know its promises gets a new id only if it may") {
  Facts facts{.log_damaged = true, .has_other_voters = true};
  CHECK(decide(facts).reason == Reason::kPromisesUnknown);
  facts.mode = Mode::kReplace;
  CHECK(decide(facts).action == Action::kNewId);
  facts.voters = 2;
  CHECK(decide(facts).reason == Reason::kNoMajority);
  facts.restored = true;
  CHECK(decide(facts).reason == Reason::kPromisesUnknown);
}

TEST_CASE("decision: no combination of facts breaks a rule") {
  base::Random random(1);
  const auto coin = [&] { return random.below(2) == 0; };
  int refills = 0;
  for (int i = 0; i < 50'000; ++i) {
    Facts facts{.mode = static_cast<Mode>(random.below(3)),
                .obstacle = random.below(8) == 0 ? Reason::kLogDirectoryAbsent : Reason::kNone,
                .voters = static_cast<std::size_t>(random.below(4))};
    for (bool* fact :
         {&facts.database_damaged, &facts.log_damaged, &facts.requested, &facts.diverged, &facts.restored,
          &facts.has_other_voters, &facts.log_has_history, &facts.rest_is_intact, &facts.refilled_recently,
          &facts.replayed_recently, &facts.rewrote_recently, &facts.room_for_database, &facts.room_for_log})
      *fact = coin();
    if (coin()) facts.highest_term = 7;
    if (coin()) facts.end_of_log = std::pair(random.below(8), random.below(50));
    if (coin()) facts.floor = raft::Floor{random.below(9), random.below(8), random.below(50)};
    const Decision decision = decide(facts);
    const bool drops_data = decision.action == Action::kRefill || decision.action == Action::kNewId;
    if (decision.action == Action::kNone || decision.action == Action::kRefuse) continue;

    bool right = facts.obstacle == Reason::kNone && (facts.mode != Mode::kOff || facts.requested);
    if (drops_data) right = right && facts.has_other_voters && facts.room_for_database && facts.room_for_log;
    if (decision.action == Action::kReplay) right = right && !facts.log_damaged && facts.log_has_history;
    if (decision.action == Action::kRewriteLog) right = right && !facts.database_damaged && facts.rest_is_intact;
    if (decision.action == Action::kRefill) {
      ++refills;
      const raft::Floor& floor = decision.floor;
      const auto end = facts.end_of_log.value_or(std::pair(raft::Term{7}, raft::kNoLimit));
      right = right && facts.highest_term && floor.term >= 7 && std::pair(floor.log_term, floor.index) >= end &&
              floor.joined_with(facts.floor.value_or(floor)) == floor;
    }
    if (!right) FAIL("combination ", i);
  }
  CHECK(refills > 100);
}

}  // namespace
}  // namespace etcdpp::repair
