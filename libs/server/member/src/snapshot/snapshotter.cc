#include "snapshotter.h"

#include <algorithm>
#include <string_view>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/no_space.h>
#include <etcdpp/state/small_buckets.h>
#include <etcdpp/wal/snapshot_file.h>

namespace etcdpp::server {

void Snapshotter::snapshot_if_due(std::uint64_t applied, std::uint64_t term, const Membership& membership) {
  const config::Config& config = ports_.config;
  // The log in memory may be shorter than the log on disk, which a restart reads from the newest marker.
  if (applied > memory_snapshot_index_ + std::min<std::uint64_t>(memory_entries_, config.snapshot_count)) {
    memory_snapshot_index_ = applied;
    ports_.compact_log(applied);
  }
  // After a start, the commit index of the log may be older than the database. A marker above it would not count, and
  // the segments before it would be gone.
  if (ports_.member.committed.load(std::memory_order_acquire) < applied) return;
  // An etcd of the lower version does not start on a log that sets a higher one behind the newest marker.
  const Version version = Version::parse(membership.cluster_version()).value_or(highest_version_);
  highest_version_ = std::max(highest_version_, version);
  if (snapshot_in_progress_ || applied <= disk_snapshot_index_) return;
  if (!hurried_ && version == highest_version_ && applied - disk_snapshot_index_ <= config.snapshot_count) return;
  if (ports_.member.disk.load().files_deleted) return;
  if (ports_.clock.now() < not_before_) return;
  hurried_ = false;
  const bool downgrades = std::exchange(highest_version_, version) > version && membership.downgrade().enabled;
  if (downgrades)
    ports_.logger.info("Cluster version downgrade detected, forcing snapshot", {{"cluster-version", version.text()}});
  snapshot_in_progress_ = true;
  ports_.logger.info("triggering snapshot", {{"local-member-id", base::hex(ports_.member.member_id)},
                                             {"local-member-applied-index", applied},
                                             {"local-member-snapshot-index", disk_snapshot_index_},
                                             {"local-member-snapshot-count", config.snapshot_count}});
  raft::Snapshot snapshot;
  snapshot.metadata.index = applied;
  snapshot.metadata.term = term;
  snapshot.metadata.conf_state = membership.conf_state();
  snapshot.data = store_document(membership);
  save(std::move(snapshot), downgrades);
}

void Snapshotter::save(raft::Snapshot snapshot, bool downgrades) {
  // The order is important: first the database with this index, then the .snap file, the marker, and the release
  // (docs/adr/0002-wal-release.md).
  ports_.commit([this, downgrades, snapshot = std::move(snapshot)](const base::Result<backend::Commit>& committed) {
    if (!committed) return;  // the commit loop has already reported the error
    ETCDPP_ASSERT(committed->consistent_index >= snapshot.metadata.index,
                  "the WAL is released only up to what the database has committed");
    const base::Instant begin = ports_.clock.now();
    wal::SnapshotFileTimes times{ports_.clock};
    const auto written = write_file(snapshot, times);
    if (!written && base::is_no_space(written.error())) return postpone(written.error());
    // If the data directory is being deleted, the process must stay alive. DeletionDetector will know by the retry.
    const bool missing = !written && written.error().code == std::errc::no_such_file_or_directory;
    if (!std::exchange(directory_was_missing_, missing) && missing) return postpone(written.error());
    // Nothing depends on the file yet. Only a failed sync, and a directory that the next start creates, stop the
    // member.
    if (!written && !missing && written.error().code != std::errc::io_error) return postpone(written.error());
    if (!written) {
      ports_.failure.report("snapshot file cannot be written", written.error());
      return;
    }
    ports_.metrics.snapshot_save.observe(ports_.clock.now() - begin);
    ports_.metrics.snapshot_encode.observe(times.encode);
    ports_.metrics.snapshot_sync.observe(times.sync);
    ports_.logger.info("saved snapshot to disk", {{"snapshot-index", snapshot.metadata.index}});
    const std::uint64_t index = snapshot.metadata.index;
    ports_.release({index, snapshot.metadata.term, snapshot.metadata.conf_state}, [this, downgrades, index] {
      if (downgrades) ports_.logger.info("The server is ready to downgrade", {{"snapshot-index", index}});
      ports_.post([this, index] {
        if (index <= disk_snapshot_index_) return;  // a snapshot from another member has come first
        disk_snapshot_index_ = index;
        snapshot_in_progress_ = false;
      });
    });
  });
}

base::Result<> Snapshotter::write_file(const raft::Snapshot& snapshot, wal::SnapshotFileTimes& times) const {
  const auto write = [&] { return wal::write_snapshot_file(ports_.env, ports_.config.snap_dir(), snapshot, &times); };
  auto written = write();
  if (written || !base::is_no_space(written.error()) || !ports_.borrow_room) return written;
  ports_.borrow_room();
  return write();
}

void Snapshotter::postpone(const base::Error& why) {
  const base::Duration pause = std::chrono::seconds(base::is_no_space(why) ? 1 : 10);
  ports_.logger.warn("failed to write the snapshot file; old WAL segments are kept until a retry succeeds",
                     {{"error", why.message()}});
  ports_.post([this, pause] {
    not_before_ = ports_.clock.now() + pause;
    snapshot_in_progress_ = false;
    hurried_ = true;
  });
}

void Snapshotter::installed(std::uint64_t index) {
  disk_snapshot_index_ = index;
  snapshot_in_progress_ = false;
}

std::size_t Snapshotter::purge(std::size_t segments) const {
  const std::lock_guard lock(purging_);
  const config::Config& config = ports_.config;
  const auto warn = [this](const auto& purged, std::string_view what) {
    if (!purged) ports_.logger.warn("failed to purge files", {{"what", what}, {"error", purged.error().message()}});
  };
  const auto deleted = wal::purge_segments(ports_.env, config.effective_wal_dir(), segments, ports_.logger);
  warn(deleted, "wal");
  warn(wal::purge_snapshots(ports_.env, config.snap_dir(), "snap", config.max_snapshots, ports_.logger), "snap");
  return deleted.value_or(0);
}

}  // namespace etcdpp::server
