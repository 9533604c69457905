#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/mailbox.h>
#include <etcdpp/base/result.h>
#include <etcdpp/member/loops/deletion_detector.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/state/disk_space.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

/// Takes the messages that waited for the disk, when their data is durable.
class StorageAcknowledgements {
 public:
  virtual ~StorageAcknowledgements() = default;
  /// The responses of a MsgStorageAppend, in order. Responses to this member go to its own raft, the others to other
  /// members.
  virtual void append_durable(std::vector<raft::Message> responses) = 0;
};

/// What must be durable besides the log when raft has accepted a snapshot from another member.
class SnapshotStorage {
 public:
  virtual ~SnapshotStorage() = default;
  /// The marker may be written when this returns.
  virtual base::Result<> before_marker(const raft::SnapshotMetadata& metadata) = 0;
  /// The marker is durable. The responses of the append follow when this returns.
  virtual base::Result<> after_marker() = 0;
};

/// Writes to disk what raft wants to be durable (hop 7 of a Put). Everything that has arrived is written to the log
/// with one write and one fdatasync. Only then are the messages sent that depend on it. A new term, vote or
/// segment also goes into the file of the promises before that.
///
/// Threads: append() and release() from the raft loop; step() from one thread at a time (see docs/THREADS.md). Limit:
/// raft hands out nothing more once its own limits are reached (uncommitted bytes, inbox), so these also limit the
/// mailbox. Errors: step() returns a failed write or sync. The owner must then stop the member, and not call step()
/// again. With wal::Options::outlasts_full_disk, a full disk is no error: messages wait, and the owner must see to it that
/// raft takes no further entries while room() is kNone.
class WalLoop {
 public:
  /// `promises` may be null. If not, it must already match `log`. `wake` wakes the thread that steps this loop.
  WalLoop(std::unique_ptr<wal::Wal> log, StorageAcknowledgements& acknowledgements, SnapshotStorage& snapshots, const base::Clock& clock,
          std::unique_ptr<repair::PromiseFile> promises = nullptr, std::function<void()> wake = [] {});

  /// Once `detector` has found deleted files, the loop discards its work and acknowledges nothing. A write that fails
  /// after a deletion is then not an error of step(). Call this before the first step.
  void stop_on_deletion(DeletionDetector& detector) { deletion_ = &detector; }

  /// Takes a MsgStorageAppend.
  void append(raft::Message message);
  /// A snapshot with this index is durable, with its database and .snap file. Its marker is written to the log, and
  /// older segments are unlocked. Then `released` runs in the thread of step(). If a snapshot from another member has come
  /// first, which is newer, no marker is written.
  void release(wal::SnapshotMarker marker, std::function<void()> released);
  /// Changes the promises. `done` runs in the thread of step() when that is durable. Threads: any.
  void amend(std::function<void(repair::Promises&)> change, std::function<void()> done = {});

  /// Handles everything that has arrived. Returns false if there was nothing.
  base::Result<bool> step();
  /// Whether nobody waits for a step. A new commit index alone goes into the log with the next entries.
  bool idle() const { return !awaited_.load(); }
  /// The next write seals what the last sync has made durable (wal/seal.h). If none has come by this time, the loop
  /// needs a step for the seal alone. It is Instant::max() while there is nothing to seal.
  base::Instant seal_at() const { return seal_at_.load(std::memory_order_relaxed); }
  static constexpr base::Duration kSealDelay = std::chrono::milliseconds(80);
  /// Ends idle() if seal_at() has come. Threads: any.
  void tick(base::Instant now) {
    if (now >= seal_at()) awaited_ = true;
  }
  /// Whether a snapshot from another member waits to be installed. That takes longer than an append.
  bool snapshot_waits() const { return snapshot_waits_.load(std::memory_order_acquire); }

  /// kNone while messages wait for room on the disk, and kReserve in the last quarter of a segment that has no successor.
  /// Threads: any.
  DiskSpace room() const;
  /// Ends idle() if messages wait for room. Call it now and then. Threads: any.
  void try_again() {
    if (lacks_room_.load(std::memory_order_relaxed)) awaited_ = true;
  }
  /// The number of segments that the log has not released. Threads: any.
  std::size_t locked_segments() const { return locked_segments_.load(std::memory_order_relaxed); }

  /// The recent duration of an fdatasync, smoothed. It decides which thread runs this loop.
  base::Duration recent_sync() const { return base::Duration(recent_sync_.load(std::memory_order_relaxed)); }
  /// The same while there is something to sync. Zero if there was nothing for kRest, because then nobody waits for the log.
  base::Duration present_sync() const;
  static constexpr base::Duration kRest = std::chrono::milliseconds(100);
  /// How long the current step has been writing or syncing, or zero between steps. Threads: any.
  base::Duration pending_write() const;
  /// Whether a step took longer than kStall within the last kStallMemory. Threads: any.
  bool stalled_recently() const { return stalled_recently_.load(std::memory_order_relaxed); }
  static constexpr base::Duration kStall = std::chrono::milliseconds(500);
  static constexpr base::Duration kStallMemory = std::chrono::minutes(1);
  wal::Wal& log() { return *log_; }

 private:
  struct Release {
    wal::SnapshotMarker marker;
    std::function<void()> released;
  };
  struct Amendment {
    std::function<void(repair::Promises&)> change;
    std::function<void()> done;
  };
  using Work = std::variant<raft::Message, Release, Amendment>;

  void send(Work work, bool awaited = true);
  base::Result<bool> write_queued();
  /// Whether this message must not wait for the next one.
  bool is_awaited(const raft::Message& message);
  /// These return false if the disk has no room for the message.
  base::Result<bool> write(raft::Message& message);
  base::Result<bool> install(raft::Message& message);
  base::Result<> write_marker(Release& release);
  base::Result<> sync_and_acknowledge();
  base::Result<> keep_promises();
  base::Result<> change_promises(const std::function<void(repair::Promises&)>& change);
  /// Returns whether it has written a seal.
  base::Result<bool> seal_if_due();

  const std::unique_ptr<wal::Wal> log_;
  const std::unique_ptr<repair::PromiseFile> promises_;
  StorageAcknowledgements& acknowledgements_;
  SnapshotStorage& snapshots_;
  const base::Clock& clock_;
  base::Mailbox<Work> mailbox_;
  const std::function<void()> wake_;
  DeletionDetector* deletion_ = nullptr;
  std::atomic<base::Instant> step_began_{base::Instant::max()};
  std::atomic<bool> stalled_recently_{false};
  std::atomic<base::Duration::rep> recent_sync_{0};
  std::atomic<base::Instant> synced_at_{};
  std::atomic<base::Instant> seal_at_;
  std::atomic<bool> snapshot_waits_{false};
  std::atomic<bool> awaited_{false};
  std::atomic<bool> segment_full_{false};
  std::atomic<bool> lacks_room_{false};
  std::atomic<std::size_t> locked_segments_{log_->locked_segments()};

  // Only append() uses these.
  std::pair<raft::Term, raft::NodeId> term_and_vote_{};
  /// A conf change up to this index may wait for its commit, which must be synced. After a start, that may be any entry.
  raft::Index open_change_ = raft::kNoLimit;

  // Only step() uses this.
  base::Instant stall_remembered_until_{};
  std::vector<Work> taken_;
  std::vector<Work> without_room_;
  /// A marker has overtaken messages that had no room. Their hard states must commit it too.
  raft::Index least_commit_ = 0;
  std::vector<std::vector<raft::Message>> waiting_;
  raft::Index installed_index_ = 0;
  /// The last term and vote that were given to the log, unless there was none since the start.
  std::optional<std::pair<raft::Term, raft::NodeId>> written_;
  std::string promised_segment_ = log_->tail_name();
};

}  // namespace etcdpp::server
