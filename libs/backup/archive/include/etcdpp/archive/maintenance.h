#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/archive/cleanup.h>
#include <etcdpp/archive/retention.h>
#include <etcdpp/archive/suspects.h>
#include <etcdpp/archive/upload.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::archive {

/// Does the slow work on an archive, so that the upload of new writes (Shipper) never waits for it.
///
/// - It lists the archive periodically, even if the cluster is idle, and checks that the member's newest upload can be
///   restored from objects with the member's own encryption key.
/// - It uploads a base snapshot if that check fails, if a restore would replay too much WAL, or for the retention.
/// - It merges the small WAL chunks of this process into larger ones.
/// - It deletes merged chunks, and the expired objects of all members.
///
/// Threads: one thread calls step(), distrust() and save(). Any thread may call the other functions.
class Maintenance {
 public:
  struct Exported {
    std::unique_ptr<exchange::Export> database;
    std::int64_t wall_milliseconds = 0;
  };
  struct Ports {
    const Writer& writer;
    objects::Store& store;
    /// Returns a view of the database that includes the entry `min_index`. It may block.
    std::function<base::Result<Exported>(std::uint64_t min_index)> export_database;
    exchange::Export::Pace pace;
    /// Zero keeps everything.
    base::Duration retention{};
    /// The time between listings. A short retention shortens it, and a very large archive lengthens it.
    base::Duration check_interval = std::chrono::minutes(5);
    /// A base snapshot is due when the WAL since the last one exceeds both this size and the size of that snapshot.
    std::uint64_t wal_per_snapshot = 512U << 20;
    std::size_t chunks_to_join = 256;
  };
  explicit Maintenance(Ports ports);

  /// The Shipper calls this whenever it starts or resumes uploading after the index `after`. There may be a gap before.
  void begin(const Timeline& timeline, std::uint64_t after);
  /// The Shipper calls this for each chunk that it has uploaded.
  void note(const Item& chunk, std::span<const Applied> moments);
  /// Whether the latest listing has confirmed that the chunks since the last begin() can be restored.
  bool has_base_snapshot() const;

  struct Stats {
    /// The number of completed checks.
    std::uint64_t checks = 0;
    /// Set from the first attempt at a listing until one succeeds.
    std::optional<base::Instant> checking_since{};
    /// Set while the listings show that the member's newest upload cannot be restored.
    std::optional<base::Instant> unrestorable_since{};
    std::uint64_t cleanup_failures = 0;
  };
  Stats stats() const;

  /// Does the work that is due. It fails if a listing or an upload fails, but not if a deletion does.
  base::Result<> step();
  /// The member's keys are wrong. step() then marks its base snapshots since `match` as suspect, and uploads no others.
  void distrust(const LastMatch& match) { last_match_ = match; }
  /// Saves the ages of the base snapshots for the next process. step() also does this with each listing.
  void save() const;

 private:
  struct Sent {
    Item chunk;
    std::vector<Applied> moments;
  };
  /// What the Shipper has reported.
  struct Progress {
    Timeline timeline{};
    /// Counts the calls of begin(). Within one generation, the uploaded chunks have no gaps.
    std::uint64_t generation = 0;
    /// This generation has uploaded the entries in (`after`, `newest`].
    std::uint64_t after = 0;
    std::uint64_t newest = 0;
    /// The total size of all chunks that this process has uploaded.
    std::uint64_t bytes = 0;
  };

  Progress current_progress() const;
  bool check_is_due(const Progress& progress) const;
  /// Checks the archive, uploads a base snapshot if one is due, and schedules the next check.
  base::Result<> maintain(const Folder& folder, const Progress& progress);
  /// Lists the folder, updates the statistics, and queues expired objects. Returns what this member's key can restore.
  base::Result<Coverage> check(const Folder& folder, const Progress& progress);
  void warn_of_other_keys(const Listing& listing);
  /// If a base snapshot is due, returns the index that it must include.
  std::optional<std::uint64_t> due_snapshot(const Coverage& coverage, const Progress& progress) const;
  /// Returns the index of the snapshot.
  base::Result<std::uint64_t> upload_snapshot(const Folder& folder, std::uint64_t min_index);
  /// How many more bytes of WAL may be archived before a base snapshot is due.
  std::uint64_t wal_budget(const Coverage& coverage) const;
  /// The time after which the retention needs another base snapshot.
  base::Duration snapshot_interval() const;
  base::Duration check_interval(std::uint64_t object_count) const;
  std::vector<Sent> take_chunks_to_join(const Timeline& timeline);
  base::Result<> join(const Folder& folder);

  const Ports ports_;

  mutable std::mutex mutex_;
  Progress progress_ ETCDPP_GUARDED_BY(mutex_);
  std::deque<Sent> sent_ ETCDPP_GUARDED_BY(mutex_);
  /// The generation whose chunks the latest listing showed to be restorable, or 0.
  std::uint64_t restorable_generation_ ETCDPP_GUARDED_BY(mutex_) = 0;
  Stats stats_ ETCDPP_GUARDED_BY(mutex_);

  // Only the thread of step() uses these.
  Retention retention_;
  Cleanup cleanup_;
  std::optional<LastMatch> last_match_;
  bool suspects_marked_ = false;
  /// The progress, time and wal_budget() at the last successful maintain().
  Progress checked_;
  base::Instant checked_at_{};
  std::uint64_t wal_budget_ = 0;
  base::Instant next_check_{};
  /// No base snapshot is uploaded before this time, because the store did not list the previous one.
  base::Instant next_upload_{};
  /// The newest index of each encryption key in the previous listing.
  std::map<KeyId, std::uint64_t> newest_by_key_;
  base::Instant next_key_warning_{};
  /// The paths of the chunks that the latest merged chunk replaces.
  std::vector<std::string> replaced_;
};

}  // namespace etcdpp::archive
