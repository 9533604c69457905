#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include <etcdpp/auth/state.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/loops/pending_writes.h>
#include <etcdpp/member/loops/write_queue.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/entry/request_id.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

struct MemberState;

/// Gives a request its id, and keeps it until it is answered (hop 4 of a Put). PendingWrites decides what happens to
/// it; this class adds the checks before that, the clock and a mutex.
///
/// The writes of clients first pass admission control (WriteQueue). The member's own proposals, membership changes, alarms and
/// compactions do not, because they are few, and may be what ends an overload.
///
/// Threads: any. Errors: kTooManyRequests while apply lags far behind, kRequestTooLarge, kDiskFull or kDisksFull while nothing
/// could be applied, kInboxFull, and kStopped. The caller may get these errors during the call, and nothing was proposed.
class Proposer final : public Waiters {
 public:
  struct Limits {
    std::size_t max_request_bytes;
    base::Duration request_timeout;
    base::Duration tick;
    bool priority_request = false;  ///< the feature gate PriorityRequest
    base::Duration election_timeout{};
    AdmissionLimits admission{};
  };
  /// `wake` wakes the thread that steps the raft loop, which takes the proposals from here.
  Proposer(RequestIdGenerator& ids, MemberState& member, const base::Clock& clock, Limits limits,
           std::function<void()> wake);

  /// `request` is the encoded field `field` of an InternalRaftRequest. `done` gets the answer after the request was
  /// applied, or an error. kInboxFull means that nothing happened, and that you can try again later. Apply judges
  /// the request by the rights of `sender`, which is empty for a client without a user.
  /// The result is null unless the write has to wait for admission.
  std::shared_ptr<QueuedWrite> propose(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done,
                                       base::Executor& home, const WriteOptions& options = {});
  /// The same for proposals of the member itself. --max-request-bytes does not apply to them, because a small value
  /// would prevent the member from ever serving clients. If `term` is not 0, the proposal times out unless this member
  /// is the leader in that term when raft takes it.
  void propose_own(raft::Term term, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home);
  /// Proposes a conf change, and sets its id.
  void propose_conf_change(raft::ConfChange change, Done<ResponseMessage> done, base::Executor& home,
                           AbandonedFlag abandoned = nullptr);

  // The raft loop calls these three, and the apply loop the next five. See PendingWrites.
  bool has_unsent() const;
  raft::Message take_unsent(const PendingWrites::Leader& leader);
  void not_sent(const raft::Message& message);
  bool waits(std::uint64_t id) const override;
  bool is_own(std::uint64_t id) const override;
  std::optional<Waiter> take(std::uint64_t id) override;
  void term_applied(raft::Term term) override;
  void snapshot_applied() override;

  /// Returns the writes that have ended, which the caller must answer. Threads: the task loop, at each tick.
  std::vector<PendingWrites::Ended> tick(base::Instant now);
  /// Refuses further proposals, and answers the writes that wait for admission. Returns all others, like tick().
  std::vector<PendingWrites::Ended> stop();

  WriteQueue::Stats admission_stats() const { return queue_.stats(); }
  /// The number of proposals whose outcome is not known yet, including those that wait for admission.
  std::size_t pending() const;
  /// Their size.
  std::size_t pending_bytes() const;
  /// A new id for a lease, or for anything else that needs a unique id.
  std::uint64_t next_id() { return ids_.next(); }

 private:
  PendingProposal prepare(std::uint64_t id, base::SharedBytes payload, Done<ResponseMessage> done, base::Executor& home) const;
  base::Result<> check_write(RequestField field, std::size_t bytes, const WriteOptions& options) const;
  base::Result<> check_disks() const;
  /// On an error, the waiter is left in the proposal.
  base::Result<> submit(PendingProposal& proposal);
  void submit_or_refuse(PendingProposal proposal);

  RequestIdGenerator& ids_;
  MemberState& member_;
  const base::Clock& clock_;
  const Limits limits_;
  const std::function<void()> wake_;
  WriteQueue queue_;
  mutable std::mutex mutex_;  // queue_ may hold its own while it takes this one
  PendingWrites writes_ ETCDPP_GUARDED_BY(mutex_);
  bool stopped_ ETCDPP_GUARDED_BY(mutex_) = false;
  // The commit index is sampled once per election timeout. Apply should have reached the sample before the last.
  std::atomic<std::uint64_t> overdue_index_{0};
  std::uint64_t sampled_index_ = 0;
  base::Instant sampled_at_{};
};

}  // namespace etcdpp::server
