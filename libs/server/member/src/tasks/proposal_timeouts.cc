#include "proposal_timeouts.h"

#include <algorithm>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

void ProposalTimeouts::end_proposals(std::vector<Waiter> waiters) {
  for (Waiter& waiter : waiters) {
    ports_.member.proposals_failed.fetch_add(1, std::memory_order_relaxed);
    const base::Error why = timeout_error(waiter.deadline - ports_.request_timeout);
    ports_.tasks.answers().answer(std::move(waiter), why);
  }
}

base::Error ProposalTimeouts::timeout_error(base::Instant begin) const {
  if (base::Instant(base::Duration(ports_.member.leader_lost_at.load(std::memory_order_relaxed))) >= begin)
    return Errc::kTimeoutLeaderLost;
  const auto connected = [&](raft::NodeId id) {
    return id == ports_.member.member_id || ports_.active_since(id).value_or(base::Instant::max()) <= begin;
  };
  const raft::NodeId leader = ports_.member.leader;
  if (leader != ports_.member.member_id)
    return leader == raft::kNone || connected(leader) ? Errc::kTimeout : Errc::kTimeoutConnectionLost;
  const auto voters = ports_.voters();
  return 2 * std::ranges::count_if(voters, connected) > std::ssize(voters) ? Errc::kTimeout
                                                                           : Errc::kTimeoutConnectionLost;
}

void ProposalTimeouts::answer_lost_proposals() {
  overtaken_loss_ = ports_.member.leader_lost_at.load(std::memory_order_relaxed);
  answer_proposals_of_ended_leader();
}

void ProposalTimeouts::answer_proposals_of_ended_leader() {
  if (ended_loss_ != 0 && ended_loss_ == overtaken_loss_)
    end_proposals(ports_.waiters.take_proposed_until(base::Instant(base::Duration(ended_loss_))));
}

void ProposalTimeouts::leader_has_ended(std::int64_t lost_at) {
  ended_loss_ = lost_at;
  answer_proposals_of_ended_leader();
}

}  // namespace etcdpp::server
