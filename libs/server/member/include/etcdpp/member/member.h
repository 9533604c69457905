#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/datadir/bootstrap.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/member/loops/committer.h>
#include <etcdpp/member/loops/proposer.h>
#include <etcdpp/member/loops/raft_loop.h>
#include <etcdpp/member/loops/read_indexer.h>
#include <etcdpp/member/loops/task_loop.h>
#include <etcdpp/member/loops/wal_loop.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/lessors.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/member/loops/deletion_detector.h>
#include <etcdpp/member/disk/space_reclaimer.h>
#include <etcdpp/member/disk/disk_monitor.h>
#include <etcdpp/member/snapshot/outgoing_snapshot.h>
#include <etcdpp/member/snapshot/snapshot_installer.h>
#include <etcdpp/member/tasks/commit_watch.h>
#include <etcdpp/member/tasks/primary_lessor.h>
#include <etcdpp/mvcc/event_log.h>
#include <etcdpp/mvcc/store.h>
#include <etcdpp/query/comparison_memo.h>
#include <etcdpp/state/apply/apply_loop.h>
#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/entry/request_id.h>
#include <etcdpp/state/failure.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/metrics/member_metrics.h>
#include <etcdpp/state/present_state.h>
#include <etcdpp/state/shared_lessor.h>

namespace etcdpp::server {

class AutoCompactor;
class QuotaKeeper;
class ProposalTimeouts;
class PromiseKeeper;
class Publisher;
class Snapshotter;
class VersionMonitor;

/// A member without sockets and threads: its raft, log, database and state, and the loops that use them. The daemon
/// assigns threads to the loops and adds the services. The simulator steps the loops by hand.
///
/// Threads: each loop is stepped by one thread at a time, and two loops can run at the same time. Everything else can be
/// called from any thread, and is for the owner and for the other members. Order of a stop: no more requests, stop(), the
/// loops end, destroy the member. A stop or a crash at any moment loses nothing that was acknowledged.
class Member final : public RaftListener, public ApplyListener {
 public:
  struct Options {
    const config::Config& config;
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    /// Tests of a single member leave it null.
    Peers* peers = nullptr;
    /// Set if the data directory is new, and the member was added to a running cluster.
    std::optional<Joining> joining{};
    std::uint64_t seed = 0;
    /// Called when the durable state can no longer be trusted. The process must then end.
    std::function<void(const base::Error&)> on_failure;
    /// Called in any thread that has given work to raft, the WAL, apply or the task loop.
    std::function<void()> wake_core = [] {};
    /// Called when the member is published and has no floor, so clients may be served.
    std::function<void()> on_ready;
    /// Called when an entry has removed this member from the cluster for ever. The process must then end.
    std::function<void()> on_removed{};
    /// Tests and the simulator use small segments.
    std::uint64_t wal_segment_size = wal::kSegmentSize;
    /// The log in memory is shortened after this number of entries, or after --snapshot-count if that is less, as in etcd. The
    /// simulator uses less, so that members fall behind the log more often, and need snapshots.
    std::uint64_t memory_snapshot_entries = 100;
    mvcc::EventLogOptions event_log{};
    /// How a defragmentation shares the disk. The member itself notices whether the log has become slower.
    backend::CopyPace copy_pace{};
    /// Runs something that takes long in another thread, or not at all. Without it, the member does it at once.
    std::function<void(std::move_only_function<void()> what)> run_slowly{};
    /// Whether open() may use further threads.
    bool threads = false;
    /// Hears of logins, and of all that ends them. It may be null, and must outlive the member.
    auth::Logins* logins = nullptr;
    /// See backend::Reserve::least_bytes. Unless it is 0, the owner must step space_reclaimer().
    std::uint64_t reserve_bytes = 0;
    /// Called in the task loop when MemberState::room has changed.
    std::function<void(DiskStatus)> on_room{};
    /// From which sizes on the member works as for a large database. The simulator sets them to 0.
    struct Large {
      /// With so many keys or bytes of rows, a compaction reads only the rows that it deletes, unless its hash is needed.
      mvcc::RangeSize store{.keys = 1'000'000, .framed_bytes = 1'000'000'000};
      /// See TransferHolds::Options::memory_bytes.
      std::uint64_t held_bytes = 128u << 20;
    };
    Large large{};
    /// The simulator uses a tiny window, so that writes have to wait.
    AdmissionLimits admission{};
    /// Called in any thread, and again and again, when a read or maintenance has met corruption, and the member goes on.
    /// It must return at once. Without it, that is a failure.
    std::function<void(const base::Error&)> on_corruption{};
  };

  /// Creates a new member, or opens the one in the data directory. Errors are single lines that say what to do.
  static base::Result<std::unique_ptr<Member>> open(Options options);
  ~Member();

  /// These step one loop each. They return false if there was nothing to do.
  bool step_raft();
  bool step_apply(ApplyLoop::Entries entries = ApplyLoop::Entries::kAll);
  bool step_tasks();
  /// Steps all three once. This is for owners with a single thread.
  bool step_core();

  /// Takes a message of raft from another member. Returns false if it was dropped, because too many are waiting.
  /// Threads: any.
  bool receive(raft::Message message) { return raft_loop_->receive(std::move(message)); }
  /// Another member asks this one as the leader. The error is kNotPrimary if this member does not lead. `done` runs in any
  /// thread. Threads: any.
  void renew_lease_for_peer(lease::LeaseId id, Done<std::int64_t> done);
  void time_to_live_for_peer(const etcdserverpb::LeaseTimeToLiveRequest& request, Done<etcdserverpb::LeaseTimeToLiveResponse> done);
  /// Another member tells how much room it has. Threads: any.
  void on_peer_disk_space(raft::NodeId from, DiskSpace room);
  DiskSpace disk_space_of(raft::NodeId other) const { return disk_monitor_->disk_space_of(other); }
  /// Takes the snapshots that the leader sends when this member is too far behind. Threads: see there.
  SnapshotInstaller& snapshot_installer() { return *snapshot_installer_; }
  /// Begins a snapshot for another member, for which raft has asked Peers with a MsgSnap. `begun` runs in the commit loop,
  /// and must return soon. Afterwards, call snapshot_sent(). Threads: any.
  void send_snapshot(std::function<void(base::Result<OutgoingSnapshot>)> begun);
  /// Whether the other member has taken the whole snapshot of this index. Call it once for each MsgSnap.
  /// Threads: any.
  void snapshot_sent(raft::NodeId to, bool sent, raft::Index index) { raft_loop_->snapshot_sent(to, sent, index); }
  /// Call this at every heartbeat interval.
  void tick();
  /// Ends the waiting requests with kStopped.
  void stop();
  /// Call this when the loops have ended. It applies everything in the log, commits it, and closes the log, so that the
  /// next start has nothing to repeat.
  void close();

  RaftLoop& raft_loop() { return *raft_loop_; }
  WalLoop& wal_loop() { return *wal_loop_; }
  ApplyLoop& apply_loop() { return *apply_loop_; }
  Committer& committer() { return committer_; }
  wal::Preallocator& preallocator() { return wal_loop_->log().preallocator(); }
  DeletionDetector& deletion_detector() { return *deletion_detector_; }
  SpaceReclaimer& space_reclaimer() { return *space_reclaimer_; }
  /// Deletes the segments and snapshot files that are no longer needed, except the newest `segments`. This is called every 30 s.
  void purge(std::size_t segments);
  void purge() { purge(options_.config.max_wals); }

  /// What services get. None of them knows the member itself.
  Basics basics() { return {options_.config, options_.clock, options_.logger, *metrics_, failure_}; }
  Cluster cluster() {
    return Cluster({state_, *proposer_, *read_indexer_, *raft_loop_, *apply_loop_, tasks_, peers(), *disk_monitor_});
  }
  Storage storage() { return Storage({views_, *event_log_, comparisons_, quota_, present_, *apply_loop_, *wal_loop_}); }
  Lessors lessors() { return Lessors({tasks_, *primary_lessor_, lessor_, peers()}); }

  // The owner, the transport, the simulator and tests use the following functions.
  const config::Config& config() const { return options_.config; }
  const base::Clock& clock() const { return options_.clock; }
  /// The members that the promises named at the start, if it began under a floor. Its database does not tell them then.
  const std::vector<MemberRecord>& promised_members() const { return promised_members_; }
  Failure& failure() { return failure_; }
  /// The time when the task loop last ran for a tick. Unless the member hangs, that happens at every heartbeat interval.
  base::Instant last_turn() const { return base::Instant(base::Duration(last_turn_.load(std::memory_order_relaxed))); }
  const MemberState& state() const { return state_; }
  /// The data of this member differ from those of the others. It serves no clients from now on.
  void set_diverged() { state_.diverged = true; }
  void set_damaged(bool damaged) { state_.damaged = damaged; }
  void count_copy_repair() {
    state_.last_copy_repair_milliseconds = options_.clock.wall_milliseconds();
    ++state_.copy_repairs;
  }
  void waive_quota(bool waived) { state_.quota_waived = waived; }
  /// See mvcc::Compaction::waits().
  bool compaction_waits() const { return present_.get()->store.compaction().waits(); }
  std::shared_ptr<const ClusterFacts> facts() const { return apply_loop_->facts(); }
  Proposer& proposer() { return *proposer_; }
  ReadIndexer& read_indexer() { return *read_indexer_; }
  TaskLoop& tasks() { return tasks_; }
  /// Only tasks of the task loop may use this.
  PrimaryLessor& primary_lessor() { return *primary_lessor_; }
  SharedLessor& lessor() { return lessor_; }
  const mvcc::Views& views() const { return views_; }
  /// The present database. A snapshot from another member replaces it, so keep the pointer for one request only.
  std::shared_ptr<backend::Backend> backend() const { return present_.backend(); }

 private:
  explicit Member(Options options);
  base::Result<Bootstrapped> bootstrap();
  base::Result<> assemble(Bootstrapped boot);
  base::Result<> assemble_raft_loop(std::uint64_t applied);
  void assemble_apply_loop(AppliedState& state);
  void assemble_snapshot_installer();
  void assemble_snapshotter();
  void assemble_primary_lessor();
  void assemble_tasks(const repair::Promises& promises);
  void assemble_disk_monitor();
  LocalDiskState local_disk_state() const;
  void update_disk_status_soon();
  /// What is due at a tick. `now` is the time of the tick.
  void run_due(base::Instant now);
  void compact_history();
  bool compaction_needs_hash(const AppliedState& state);
  /// Destroys something large where nobody waits for it.
  void dispose(std::shared_ptr<const void> large);
  /// Makes `state` the present one, and returns the old one.
  std::shared_ptr<AppliedState> use(std::shared_ptr<AppliedState> state);
  Peers& peers() { return options_.peers ? *options_.peers : no_peers_; }

  // The raft loop and the apply loop call these (listeners.cc).
  void on_following() override;
  void on_not_leading() override;
  void on_floor_dropped() override;
  void on_published() override { event_log_->publish(views_.revision()); }
  void on_applied(std::uint64_t index, AnswerBatch& answers) override { read_indexer_->release(index, answers); }
  std::shared_ptr<AppliedState> replace_state(std::shared_ptr<AppliedState> next) override;
  void on_replaced(std::int64_t revision, std::shared_ptr<AppliedState> old) override;
  void on_leader_entry(std::uint64_t term) override;
  void on_lease_revoked(lease::LeaseId id) override;
  void on_membership(const Membership& membership) override;
  void on_removed() override;
  void raise_no_space(std::move_only_function<void()> then) override;
  void on_commit_due() override { committer_.wake(); }

  const Options options_;
  NoPeers no_peers_;
  const std::unique_ptr<MemberMetrics> metrics_;
  ComparisonMemo comparisons_;
  Failure failure_;
  MemberState state_;
  std::unique_ptr<base::Logger> raft_logger_;
  mvcc::Views views_;
  SharedLessor lessor_;
  Bootstrapped boot_;
  std::vector<MemberRecord> promised_members_;
  const Quota quota_;
  TaskLoop tasks_;
  std::unique_ptr<RequestIdGenerator> ids_;
  std::unique_ptr<ReadIndexer> read_indexer_;
  std::unique_ptr<TransferHolds> holds_;
  std::unique_ptr<Proposer> proposer_;
  std::unique_ptr<RaftLoop> raft_loop_;
  std::unique_ptr<mvcc::EventLog> event_log_;
  PresentState present_;
  Committer committer_;
  std::unique_ptr<ApplyLoop> apply_loop_;
  std::unique_ptr<WalLoop> wal_loop_;
  std::unique_ptr<PrimaryLessor> primary_lessor_;
  std::unique_ptr<SnapshotInstaller> snapshot_installer_;
  CommitReport commit_report_;
  std::unique_ptr<Snapshotter> snapshotter_;
  std::unique_ptr<SpaceReclaimer> space_reclaimer_;
  std::unique_ptr<DeletionDetector> deletion_detector_;
  std::unique_ptr<DiskMonitor> disk_monitor_;

  std::atomic<std::int64_t> last_turn_{0};  // in nanoseconds of the clock; the task loop writes it

  // Only the task loop uses the following members.
  std::unique_ptr<AutoCompactor> auto_compactor_;  // null if --auto-compaction-retention is 0
  std::unique_ptr<QuotaKeeper> quota_keeper_;      // null if --compact-before-quota is 0
  std::unique_ptr<CommitWatch> commit_watch_;
  std::unique_ptr<ProposalTimeouts> timeouts_;
  std::unique_ptr<PromiseKeeper> promise_keeper_;
  std::unique_ptr<Publisher> publisher_;
  std::unique_ptr<VersionMonitor> version_monitor_;
};

}  // namespace etcdpp::server
