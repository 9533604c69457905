#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/env.h>
#include <etcdpp/config/config.h>
#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/failure.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/membership.h>
#include <etcdpp/state/metrics/member_metrics.h>
#include <etcdpp/wal/snapshot_file.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

/// Makes the member's own snapshots, which let it shorten its log in memory and on disk.
///
/// Threads: the apply loop; purge() from any thread.
class Snapshotter {
 public:
  struct Ports {
    const config::Config& config;
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    MemberMetrics& metrics;
    Failure& failure;
    const MemberState& member;
    /// Shortens the log in memory, which is applied up to `applied`.
    std::function<void(std::uint64_t applied)> compact_log;
    /// Commits what is applied. `done` runs in the commit loop.
    std::function<void(backend::Backend::CommitDone done)> commit;
    /// Writes the marker into the log, and unlocks the older segments. `released` runs in the log loop.
    std::function<void(wal::SnapshotMarker marker, std::function<void()> released)> release;
    /// Runs a function in the apply loop.
    std::function<void(std::function<void()>)> post;
    /// Frees a little space of the database's reserve. The commit loop calls it.
    std::function<void()> borrow_room{};
  };
  /// `index` is that of the newest marker in the log. For `memory_entries`, see
  /// Member::Options::memory_snapshot_entries.
  Snapshotter(Ports ports, std::uint64_t index, std::uint64_t memory_entries)
      : ports_(std::move(ports)),
        memory_entries_(memory_entries),
        disk_snapshot_index_(index),
        memory_snapshot_index_(index) {}

  /// Call this after each step of apply, with the last applied entry.
  void snapshot_if_due(std::uint64_t applied, std::uint64_t term, const Membership& membership);
  /// The next snapshot is due after any entry, because the disk needs the room of the older segments.
  void hurry() { hurried_ = true; }
  /// A snapshot from another member has replaced the state.
  void installed(std::uint64_t index);
  /// Deletes the segments and snapshot files that are no longer needed, except the newest `segments`. Returns the
  /// number of deleted segments.
  std::size_t purge(std::size_t segments) const;

 private:
  void save(raft::Snapshot snapshot, bool downgrades);
  base::Result<> write_file(const raft::Snapshot& snapshot, wal::SnapshotFileTimes& times) const;
  void postpone(const base::Error& why);

  Ports ports_;
  const std::uint64_t memory_entries_;
  std::uint64_t disk_snapshot_index_;
  std::uint64_t memory_snapshot_index_;
  /// The highest version of the cluster since the newest snapshot. After a start, it may have been any.
  Version highest_version_ = own_version();
  bool snapshot_in_progress_ = false;
  bool directory_was_missing_ = false;  // at the last attempt; only the commit loop uses it
  bool hurried_ = false;
  /// After a snapshot file has had no room, the next one waits until then.
  base::Instant not_before_{};
  mutable std::mutex purging_;  // guards the old files, which two threads may want to delete
};

}  // namespace etcdpp::server
