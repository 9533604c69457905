#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/member/loops/task_loop.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// Ends the proposals whose time is over, or that a dead leader has taken along, and tells each client the likely
/// reason.
///
/// Threads: the task loop.
class ProposalTimeouts {
 public:
  struct Ports {
    MemberState& member;
    Waiters& waiters;
    TaskLoop& tasks;
    base::Duration request_timeout{};
    /// Since when there has been a connection to this member. Empty if there is none.
    std::function<std::optional<base::Instant>(raft::NodeId)> active_since;
    std::function<std::vector<raft::NodeId>()> voters;
  };
  explicit ProposalTimeouts(Ports ports) : ports_(std::move(ports)) {}

  void tick(base::Instant now) { end_proposals(ports_.waiters.take_expired(now)); }
  /// Call this when an entry of a later term has been applied.
  void answer_lost_proposals();
  /// The process of the leader that was lost at `lost_at` (MemberState::leader_lost_at) has ended.
  void leader_has_ended(std::int64_t lost_at);

 private:
  /// A leader whose process has ended passes nothing on. So its proposals are lost as soon as an entry of a later term
  /// is applied. A leader that was only paused or cut off may still pass them on.
  void answer_proposals_of_ended_leader();
  /// Tells these waiters that their proposals have timed out.
  void end_proposals(std::vector<Waiter> waiters);
  /// The likely reason why a proposal that was made at `begin` has timed out.
  base::Error timeout_error(base::Instant begin) const;

  Ports ports_;
  /// The last value of leader_lost_at after which an entry of a new term was applied.
  std::int64_t overtaken_loss_ = 0;
  /// The last value of leader_lost_at whose leader has ended.
  std::int64_t ended_loss_ = 0;
};

}  // namespace etcdpp::server
