#include "succession.h"

#include <utility>
#include <vector>

#include "../member.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kTurn = std::chrono::milliseconds(30);
constexpr base::Duration kAgain = std::chrono::milliseconds(100);
/// A vote takes two syncs in a row. On a slow disk, a new attempt after kAgain would cancel every election.
constexpr base::Duration kVoting = std::chrono::milliseconds(300);
constexpr base::Duration kRest = std::chrono::seconds(10);

}  // namespace

void Succession::process_ended(raft::NodeId id) {
  const MemberState& state = member_.state();
  const base::Instant now = thread_.now();
  const raft::Term term = state.term.load();
  if (state.leader != id || term == last_term_ || (last_time_ != base::Instant{} && now < last_time_ + kRest)) return;
  last_term_ = seen_term_ = term;
  ended_ = id;
  last_time_ = now;
  member_.basics().logger.warn("the process of the leader has ended; electing another one", {{"leader", base::hex(id)}, {"term", term}});

  std::vector<raft::Message> messages;
  int earlier = 0;
  bool votes = false;
  const auto facts = member_.facts();
  for (const auto& [other, record] : facts->membership.members()) {
    if (other == id || record.is_learner) continue;
    if (other == state.member_id) votes = true;
    else messages.push_back({.type = raft::MessageType::kForgetLeader, .to = other, .from = state.member_id});
    if (other < state.member_id) ++earlier;
  }
  member_.raft_loop().forget_leader(std::move(messages));
  if (!votes) return;
  until_ = now + member_.config().election_timeout;
  thread_.arm(*this, now + earlier * kTurn);
}

void Succession::on_timer() {
  // Raft may not have forgotten the old leader yet, if another thread runs it.
  const raft::NodeId leader = member_.state().leader;
  if ((leader != raft::kNone && leader != ended_) || thread_.now() > until_) return;
  const raft::Term term = member_.state().term;
  if (std::exchange(seen_term_, term) != term) return thread_.arm(*this, thread_.now() + kVoting);
  member_.raft_loop().campaign_without_leader();
  run_();
  thread_.arm(*this, thread_.now() + kAgain);
}

}  // namespace etcdpp::server
