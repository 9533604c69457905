#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/executor.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/metrics/member_metrics.h>
#include <etcdpp/state/shared_lessor.h>
#include <etcdpp/state/waiters.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// The leader's work for leases that does not go through the log. It renews leases, proposes to revoke expired ones,
/// and proposes checkpoints with the remaining time of long ones.
///
/// Leadership: whether a lease has expired is decided in the term in which this member was promoted. The proposal is
/// valid for that term only (Proposal::only_in_term), so it never enters the log of a later leader.
///
/// A renewal promises time to the client, so a leader that has been replaced without noticing must not renew. It renews
/// only within an election timeout after it started a ReadIndex round that has confirmed its leadership. Any new leader
/// is promoted after that moment, and gives each lease its full time and an election timeout more. So the lease lasts
/// there at least as long as it was promised here, whatever happens to this process, its ticks or its network. Renewals
/// share these rounds. While there are renewals, a new round is started before the last one gets too old, so that no
/// renewal has to wait.
///
/// A renewal that arrived in time counts, however long it then waits for the confirmation: meanwhile, its lease is not
/// revoked. On another member than the leader, renewals go to the leader.
///
/// Threads: tasks of the task loop. So neither the log nor apply delays a renewal. Limits: the bytes of revocations and
/// checkpoints in flight; the renewals that keep-alive streams have begun, up to the request timeout. In etcd, see server/lease (renew,
/// expiry loop) and etcdserver (ensureLeadership, revokeExpiredLeases).
class PrimaryLessor {
 public:
  using Proposed = Done<ResponseMessage>;
  struct Ports {
    SharedLessor& lessor;
    const MemberState& member;
    const base::Clock& clock;
    base::Logger& logger;
    MemberMetrics& metrics;
    /// Proposes a request, which is refused unless this member is still the leader in `term`. `done` runs as a task, or at
    /// once if the request is refused at once.
    std::function<void(std::uint64_t term, RequestField field, std::string_view request, Proposed done)> propose;
    /// Asks whether this member still leads. `done` runs as a task.
    std::function<void(std::move_only_function<void(base::Result<>)> done)> confirm_leadership;
    /// Runs `then` as a task when everything that is committed now has been applied. If that takes more than a second,
    /// `then` gets an error.
    std::function<void(std::move_only_function<void(base::Result<>)> then)> when_applied;
    /// Asks the leader to renew a lease. `done` runs as a task.
    std::function<void(lease::LeaseId id, Done<std::int64_t> done)> renew_at_leader;
  };
  struct Options {
    base::Duration election_timeout;
    base::Duration request_timeout;
    /// The feature gate FastLeaseKeepAlive. Only the renewal of an unknown lease then waits until all committed entries
    /// are applied.
    bool fast_keep_alive = true;
  };

  PrimaryLessor(Ports ports, const Options& options) : ports_(std::move(ports)), options_(options) {}

  /// Call this when the first entry of a term in which this member leads has been applied. It has no effect if this member
  /// does not lead in that term any more.
  void promote(std::uint64_t term);
  void demote();
  /// Call this once per heartbeat interval. It proposes what is due, and ends waits. `now` is the time when the task was
  /// sent: renewals that arrived earlier have been handled by now, so no lease ends while one of them waits.
  void tick(base::Instant now);
  /// Call this when a LeaseRevoke has been applied.
  void revoked(lease::LeaseId id);

  /// Gives the lease its full time again, here or at the leader. `arrived` is the time when the request reached this
  /// member. `done` gets the TTL, or 0 if the lease does not exist (any more). The error is kNoLeader or kTimeout if
  /// nobody could decide in time.
  void renew(lease::LeaseId id, base::Instant arrived, Done<std::int64_t> done);
  /// The same for a request that another member has sent on. The error is kNotPrimary if this member does not lead.
  void renew_for_peer(lease::LeaseId id, base::Instant arrived, Done<std::int64_t> done);
  /// Runs `then` when this member is the primary lessor, and has applied everything that is committed now. Otherwise,
  /// `then` gets the reason.
  void when_primary(std::move_only_function<void(base::Result<>)> then);
  /// The remaining time of a lease, or −1 if it does not exist; without header and keys. Call it after when_primary().
  base::Result<etcdserverpb::LeaseTimeToLiveResponse> time_to_live(lease::LeaseId id);

 private:
  struct Renewal {
    lease::LeaseId id;
    Done<std::int64_t> done;
    base::Instant arrived;
    base::Instant deadline;
    bool for_peer = false;      ///< It is never sent on.
    std::uint64_t cleared = 0;  ///< The argument for Lessor::renew().
    bool applied = false;       ///< Whether everything that was committed when the renewal arrived has been applied.
  };
  struct Waiting {
    base::Instant deadline;
    std::move_only_function<void(base::Result<>)> then;
  };

  void renew(Renewal renewal);
  void confirm_leadership();
  void clear_checkpoint(Renewal renewal);
  void send_on(Renewal renewal);
  void wait_for_primary(Waiting waiting);
  void propose_due();
  void propose_revocations();
  void propose_checkpoints();
  template <typename Then>
  void propose(RequestField field, const google::protobuf::MessageLite& request, Then then);

  Ports ports_;
  const Options options_;
  /// The term of the last promotion.
  std::uint64_t term_ = 0;
  /// The start of the last round that has confirmed this leader in this term. If there was none, it is far in the past.
  base::Instant confirmed_at_ = base::Instant::min();
  bool confirming_ = false;
  std::vector<Renewal> waiting_for_confirmation_;
  std::vector<Renewal> waiting_for_leader_;
  /// The lease and the deadline of each renewal that waits for the apply loop.
  std::multimap<lease::LeaseId, base::Instant> waiting_for_apply_;
  base::Instant ticked_at_{};
  std::size_t bytes_in_flight_ = 0;
  bool proposing_ = false;  ///< True during propose_due().
  bool refused_ = false;    ///< A proposal was refused at once, so no more are made now.
  std::vector<Waiting> waiting_for_primary_;
  std::multimap<lease::LeaseId, Renewal> waiting_for_revoke_;
};

}  // namespace etcdpp::server
