#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>
#include <etcdpp/member/loops/committer.h>
#include <etcdpp/member/loops/wal_loop.h>
#include <etcdpp/member/snapshot/received_snapshot.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/applied_state.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/metrics/member_metrics.h>
#include <etcdpp/state/present_state.h>

namespace etcdpp::server {

/// Puts the state that the leader has sent in the place of this member's own, while the member runs. This happens when the
/// leader's log does not reach back to the end of ours.
///
///     ETCDPP_ASSIGN(auto received, installer.begin(cluster_id, message.snapshot->metadata, form));
///     while (…) ETCDPP_TRY(received->write(bytes));
///     installer.end(std::move(received), std::move(message), done);
///
/// Everything slow happens before raft hears of the snapshot, because votes and acknowledgements queue behind it:
///
///  1. end() completes the new database and opens it beside the present one. This takes minutes for a large one.
///  2. Raft decides. It refuses a snapshot that it does not need any more.
///  3. The log loop ends the commits of the old database, and writes the .snap file and the marker. From then on, the
///     snapshot counts. It then gives the new database the name of the old one.
///  4. Apply leaves out the entries that the snapshot contains, and replaces the state. Readers and watchers go on.
///
/// What a start does after a crash at any of these steps is in snapshot_recovery.h.
///
/// Threads: begin(), write() and end() in one thread, which may be slow; the log loop calls the functions of
/// SnapshotStorage. Limit: one snapshot at a time. Errors: kBadSnapshot, kSnapshotUnderway, and those of the disk. An
/// error before step 3 leaves nothing behind. One in step 3 stops the member, unless the .snap file only has to wait
/// for room.
class SnapshotInstaller final : public SnapshotStorage {
 public:
  using Done = std::move_only_function<void(base::Result<>)>;
  /// The result tells whether raft accepts the snapshot. The error is kNoLeader if it should be asked again later.
  using Decided = std::move_only_function<void(base::Result<bool>)>;
  struct Ports {
    const config::Config& config;
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    MemberMetrics& metrics;
    const MemberState& member;
    PresentState& present;
    Committer& committer;
    /// How a state of this member is opened.
    std::function<AppliedStateOptions()> state_options;
    std::function<void(raft::Message message, Decided decided)> offer_to_raft;
    std::function<void(std::move_only_function<void()> what)> retry_later;
    /// Puts the state into the queue of apply, behind the entries that were committed before.
    std::function<void(std::shared_ptr<AppliedState> next)> install;
    /// Destroys something large in a thread that may be slow.
    std::function<void(std::shared_ptr<void> large)> dispose;
  };
  explicit SnapshotInstaller(Ports ports) : ports_(std::move(ports)) {}

  base::Result<std::shared_ptr<ReceivedSnapshot>> begin(std::uint64_t cluster_id, const raft::SnapshotMetadata& metadata, proto::DatabaseForm form);
  /// `message` is the MsgSnap with the metadata of the body. `done` runs in any thread when raft has decided; the sender may
  /// then forget the snapshot. If the member stops first, `done` is destroyed without having run.
  void end(std::shared_ptr<ReceivedSnapshot> received, raft::Message message, Done done);
  /// Ends a snapshot that is arriving, because the member stops.
  void cancel();
  /// Whether the last snapshot had no room, and nothing has been applied since. Further ones are refused with kNoSpace of the
  /// backend until the disk has more free space than it had then, or for a while, since the leader's database may shrink.
  /// If no further one comes, it is forgotten: a new leader must first learn what this member lacks. Threads: any.
  bool lacks_room();

  base::Result<> before_marker(const raft::SnapshotMetadata& metadata) override;
  base::Result<> after_marker() override;

 private:
  struct Offer {
    std::shared_ptr<ReceivedSnapshot> received;
    std::shared_ptr<AppliedState> next;
  };

  base::Result<> prepare(const std::shared_ptr<ReceivedSnapshot>& received);
  void offer(raft::Message message, int tries, Done done);
  void dismiss();
  std::uint64_t free_space() const;
  bool is_hopeless();
  void note_lack_of_room(std::uint64_t free);

  const Ports ports_;
  std::mutex mutex_;
  /// Not owned, since only the thread that receives the snapshot may destroy it. Null when there is none.
  ReceivedSnapshot* arriving_ ETCDPP_GUARDED_BY(mutex_) = nullptr;
  std::atomic<bool> underway_{false};  // until the files of the last snapshot are gone
  std::atomic<raft::Index> accepted_index_{0};  // of the last snapshot that raft has accepted
  std::atomic<raft::Index> stuck_at_{raft::kNoLimit};  // the applied index when a snapshot had no room
  std::uint64_t too_little_ ETCDPP_GUARDED_BY(mutex_) = 0;
  base::Instant hopeless_until_ ETCDPP_GUARDED_BY(mutex_){};
  Offer offer_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
