// A node that has lost its log, and keeps its promises by a floor. floor.h has the rules.
#include <etcdpp/raft/floor.h>

#include "raft.h"

namespace etcdpp::raft {

void Raft::stand_under(const Floor& floor) {
  floor_ = floor;
  if (term_ <= floor.term) reset(floor.term + 1);
  if (has_bug(ClassicBug::kRefillInSameTerm) && term_ == floor.term + 1 && vote_ == kNone && log_.last_index() == 0) {
    term_ = floor.term;
  }
  say_.info(
      "{:x} has lost its WAL up to term {}, and until it has caught up votes only for candidates that have reached its "
      "floor [logterm: {}, index: {}]",
      id_, floor.term, floor.log_term, floor.index == kNoLimit ? "any" : std::to_string(floor.index));
  drop_floor_if_refilled();
}

bool Raft::floor_allows_vote_for(EntryId last) const {
  return !floor_ || floor_->reached_by(last.term, last.index) || has_bug(ClassicBug::kNoFloor);
}

// An entry counts as applied only after this node's own log has synced it.
void Raft::drop_floor_if_refilled() {
  if (!floor_) return;
  const Term applied_term = log_.term(log_.applied()).value_or(0);
  if (applied_term <= (has_bug(ClassicBug::kFloorDroppedEarly) ? 0 : floor_->term)) return;
  floor_.reset();
  say_.info("{:x} dropped its floor after applying [logterm: {}, index: {}]", id_, applied_term, log_.applied());
}

}  // namespace etcdpp::raft
