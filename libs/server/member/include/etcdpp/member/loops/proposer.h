#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string_view>

#include <etcdpp/auth/state.h>
#include <etcdpp/member/loops/write_queue.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/entry/request_id.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

class RaftLoop;
struct MemberState;

/// Gives a request its id, registers who waits for the answer, and puts it into the inbox of raft (hop 4 of a Put).
///
/// The writes of clients first pass admission control (WriteQueue). The member's own proposals, membership changes, alarms and
/// compactions do not, because they are few, and may be what ends an overload.
///
/// Threads: any. Errors: kTooManyRequests while apply lags far behind, kRequestTooLarge, kDiskFull or kDisksFull while nothing
/// could be applied, kInboxFull, and kStopped. The caller may get these errors during the call, and nothing was proposed.
class Proposer {
 public:
  struct Limits {
    std::size_t max_request_bytes;
    base::Duration request_timeout;
    base::Duration tick;
    bool priority_request = false;  ///< the feature gate PriorityRequest
    base::Duration election_timeout{};
    AdmissionLimits admission{};
  };
  /// `wake_core` is called when a write that has waited is given to raft.
  Proposer(RaftLoop& raft, Waiters& waiters, RequestIdGenerator& ids, MemberState& member, const base::Clock& clock, Limits limits,
           std::function<void()> wake_core);

  /// `request` is the encoded field `field` of an InternalRaftRequest. `done` gets the answer after the request was
  /// applied, or an error. kInboxFull means that nothing happened, and that you can try again later. Apply judges
  /// the request by the rights of `sender`, which is empty for a client without a user.
  /// The result is null unless the write has to wait for admission.
  std::shared_ptr<QueuedWrite> propose(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done,
                                       base::Executor& home, const WriteOptions& options = {});
  /// The same for proposals of the member itself. --max-request-bytes does not apply to them, because a small value
  /// would prevent the member from ever serving clients. If `term` is not 0, the proposal is refused unless this member
  /// is the leader in that term when raft takes it.
  void propose_own(raft::Term term, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home);
  /// Proposes a conf change, and sets its id.
  void propose_conf_change(raft::ConfChange change, Done<ResponseMessage> done, base::Executor& home);

  /// Threads: the task loop, at each tick.
  void tick(base::Instant now);
  /// Answers the writes that wait for admission.
  void stop() { queue_.stop(); }

  WriteQueue::Stats admission_stats() const { return queue_.stats(); }
  /// The number of proposals whose outcome is not known yet, including those that wait for admission.
  std::size_t pending() const { return waiters_.size() + queue_.stats().queued_writes; }
  /// Their size.
  std::size_t pending_bytes() const { return waiters_.bytes() + queue_.stats().queued_bytes; }
  /// A new id for a lease, or for anything else that needs a unique id.
  std::uint64_t next_id() { return ids_.next(); }

 private:
  PendingProposal prepare(std::uint64_t id, base::SharedBytes payload, Done<ResponseMessage> done, base::Executor& home) const;
  base::Result<> check_write(RequestField field, std::size_t bytes, const WriteOptions& options) const;
  base::Result<> check_disks() const;
  /// On an error, the waiter is left in the proposal.
  base::Result<> submit(PendingProposal& proposal);
  void submit_or_refuse(PendingProposal proposal);

  RaftLoop& raft_;
  Waiters& waiters_;
  RequestIdGenerator& ids_;
  MemberState& member_;
  const base::Clock& clock_;
  const Limits limits_;
  WriteQueue queue_;
  // The commit index is sampled once per election timeout. Apply should have reached the sample before the last.
  std::atomic<std::uint64_t> overdue_index_{0};
  std::uint64_t sampled_index_ = 0;
  base::Instant sampled_at_{};
};

}  // namespace etcdpp::server
