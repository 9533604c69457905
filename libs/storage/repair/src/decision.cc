#include <etcdpp/repair/decision.h>

#include <algorithm>

#include <etcdpp/base/assert.h>

namespace etcdpp::repair {

namespace {

Decision refuse(Reason reason) {
  return {.action = Action::kRefuse, .reason = reason};
}

/// Chooses a repair from the member's own files. If damage has returned soon after one, that one is not repeated.
std::optional<Action> local_repair(const Facts& facts) {
  if (facts.requested || facts.diverged || facts.floor || !facts.highest_term) return std::nullopt;
  if (!facts.log_damaged && facts.log_has_history && !facts.replayed_recently) return Action::kReplay;
  if (!facts.database_damaged && facts.rest_is_intact && !facts.rewrote_recently) return Action::kRewriteLog;
  return std::nullopt;
}

raft::Floor floor_for(const Facts& facts) {
  ETCDPP_ASSERT(facts.highest_term.has_value(), "a member keeps its id only if its highest term is known");
  raft::Floor floor = raft::Floor::above(std::max(*facts.highest_term, facts.floor ? facts.floor->term : 0));
  if (facts.end_of_log) std::tie(floor.log_term, floor.index) = *facts.end_of_log;
  if (!facts.floor) return floor;
  floor = floor.joined_with(*facts.floor);
  ETCDPP_ASSERT(floor.term >= facts.floor->term && facts.floor->reached_by(floor.log_term, floor.index),
                "a second refill never lowers the floor");
  return floor;
}

}  // namespace

Decision decide(const Facts& facts) {
  if (!facts.database_damaged && !facts.log_damaged && !facts.requested) return {};
  if (facts.obstacle != Reason::kNone) return refuse(facts.obstacle);

  const std::optional<Action> local = local_repair(facts);
  if (!local && facts.shadow) return refuse(Reason::kShadow);
  if (!local && !facts.has_other_voters) return refuse(Reason::kOnlyVoter);
  if (!facts.highest_term) {
    if (facts.mode != Mode::kReplace || facts.restored) return refuse(Reason::kPromisesUnknown);
    if (facts.voters == 2) return refuse(Reason::kNoMajority);
    if (!facts.room_for_database || !facts.room_for_log) return refuse(Reason::kNoRoom);
    return {.action = Action::kNewId};
  }
  if (facts.mode == Mode::kOff && !facts.requested) return refuse(Reason::kOff);
  if (local) {
    const bool fits = *local == Action::kReplay ? facts.room_for_database : facts.room_for_log;
    return fits ? Decision{.action = *local} : refuse(Reason::kNoRoom);
  }

  const raft::Floor floor = floor_for(facts);
  if (facts.voters == 2 && floor.index == raft::kNoLimit) return refuse(Reason::kNoMajority);
  if (facts.refilled_recently && !facts.requested) return refuse(Reason::kTooOften);
  if (!facts.room_for_database || !facts.room_for_log) return refuse(Reason::kNoRoom);
  return {.action = Action::kRefill, .floor = floor};
}

}  // namespace etcdpp::repair
