#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/archive/maintenance.h>
#include <etcdpp/archive/upload.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::archive {

/// Uploads the entries that a member has applied to its archive, as WAL chunks.
///
/// Writes never wait for it. Entries stay in the WAL until they are uploaded, up to a limit (segments_to_keep()). At
/// startup and after each error, it lists the timeline's folder to find out where to resume. If the folder contains
/// entries that the cluster lacks, the cluster was rolled back, and a new timeline starts.
///
/// Threads: one thread calls step(). Any thread may call the other functions.
class Shipper {
 public:
  struct Ports {
    const Writer& writer;
    objects::Store& store;
    Maintenance& maintenance;
    /// Returns the cluster's timeline. If `ended` is set, the result must be a later timeline.
    std::function<Timeline(const std::optional<Timeline>& ended)> timeline;
    /// Returns the member's applied state. If its index is below `wanted`, the member first catches up with the leader.
    std::function<base::Result<Applied>(std::uint64_t wanted)> applied;
    /// Returns the index after which uploading starts if the folder is empty.
    std::function<std::uint64_t()> beginning;
    /// The target size of a chunk. Chunks can be larger, because they end only at an index that was passed to note().
    std::uint64_t chunk_bytes = 32U << 20;
  };
  explicit Shipper(Ports ports) : ports_(std::move(ports)) {}

  /// Takes over the moments that the previous process could not upload. Call it before the first note().
  void recover(std::span<const Applied> moments);
  /// Whether waiting() still lacks some of those moments, because the member is replaying its WAL.
  bool is_recovering() const;
  /// Records a moment: the state that the member has applied, and the current time. Point-in-time recovery depends on
  /// these records. If a day's worth of them is waiting for upload, every second one is dropped.
  void note(const Applied& moment);
  /// Uploads all entries up to the last recorded moment. Returns false if there was nothing to upload.
  base::Result<bool> step();
  /// The moments whose entries are not uploaded yet.
  std::vector<Applied> waiting() const;

  struct Stats {
    /// The time of the oldest moment that cannot be restored yet.
    std::optional<base::Instant> waiting_since{};
    /// The newest moment that can be restored.
    std::optional<wal::Moment> newest{};
    std::uint64_t segments = 0;
    /// How often entries were purged from the WAL before they were uploaded.
    std::uint64_t gaps = 0;
  };
  Stats stats() const;

  /// The number of complete segments with entries that are not sent yet.
  std::size_t unarchived_segments() const;
  /// The number of WAL segments that a purge must keep, or 0 for all. Up to kMaxWaiting unarchived segments are kept
  /// beyond `max_wals`, unless the WAL's disk has less than kMinFree bytes free.
  std::size_t segments_to_keep(std::size_t max_wals) const;
  static constexpr std::size_t kMaxWaiting = 16;
  static constexpr std::uint64_t kMinFree = 1U << 30;

 private:
  base::Result<> list_folder();
  /// The index after which uploading resumes, so that the archive gets all entries and all of this member's times.
  std::uint64_t resume_index(const Listing& listing) const;
  /// The same for the entries alone.
  std::uint64_t first_needed_after(const Listing& listing, std::uint64_t first_in_wal) const;
  /// Whether the newest archived state is part of this member's history.
  base::Result<bool> continues(const Coverage& coverage) const;
  base::Result<> send(std::span<const Applied> moments);
  void resume_after(std::uint64_t index);
  /// Drops the moments whose entries are uploaded, and updates the statistics.
  void drop_uploaded_moments();

  const Ports ports_;

  mutable std::mutex mutex_;
  std::vector<Applied> moments_ ETCDPP_GUARDED_BY(mutex_);
  /// The moments from recover() whose entries the member has not applied again yet.
  std::deque<Applied> recovered_ ETCDPP_GUARDED_BY(mutex_);
  std::uint64_t noted_index_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::optional<wal::Moment> newest_sent_ ETCDPP_GUARDED_BY(mutex_);
  /// `newest` and `waiting_since` advance only while Maintenance confirms that uploaded chunks can be restored.
  Stats stats_ ETCDPP_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> sent_index_{0};

  // Only step() uses these. An empty `tail_` means that the folder must be listed first.
  Timeline timeline_;
  std::optional<LogTail> tail_;
  std::uint64_t last_request_ = 0;
};

}  // namespace etcdpp::archive
