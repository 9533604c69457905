#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <etcdpp/archive/upload.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::archive {

/// Does the long work on an archive, so that the newest writes (Shipper) never wait for it.
///
/// - It adds a database if none leads to the newest chunk, if a restore would apply too much log, or if the retention
///   needs one.
/// - It joins the small chunks of this process, so that their number stays low.
/// - It deletes what the retention no longer needs, whichever member has written it.
///
/// Threads: step() in one; the rest in any.
class Maintenance {
 public:
  struct Exported {
    std::unique_ptr<exchange::Export> database;
    std::int64_t wall_milliseconds = 0;
  };
  struct Ports {
    const Writer& writer;
    objects::Store& store;
    /// Gives an export that has applied at least this entry. It may wait.
    std::function<base::Result<Exported>(std::uint64_t least)> export_database;
    exchange::Export::Pace pace;
    /// Zero keeps everything.
    base::Duration retention{};
    /// The log after a database may grow to this size, or to that of the database.
    std::uint64_t wal_per_snapshot = 512U << 20;
    std::size_t chunks_to_join = 256;
  };
  explicit Maintenance(Ports ports) : ports_(std::move(ports)) {}

  /// Sending starts after this log index. The archive may have a gap before it.
  void begin(const Timeline& timeline, std::uint64_t after);
  /// This chunk was sent.
  void note(const Item& chunk, std::span<const Applied> moments);
  /// Whether a database leads to the chunks since begin().
  bool has_base_snapshot() const;

  /// Does what is due. It sends no request while the cluster is idle, except to delete what has expired.
  base::Result<> step();

 private:
  struct Sent {
    Item chunk;
    std::vector<Applied> moments;
  };
  /// What the Shipper has told.
  struct Progress {
    Timeline timeline{};
    /// The number of calls of begin(), and the entry of the last one.
    std::uint64_t begun = 0;
    std::uint64_t after = 0;
    std::uint64_t newest = 0;
    std::uint64_t bytes = 0;
  };

  bool listing_is_due(const Progress& progress) const;
  base::Result<> list_folder(const Folder& folder, const Progress& progress);
  /// The entry that the next database must have, if one is due.
  std::optional<std::uint64_t> due_snapshot(const Coverage& coverage, const Progress& progress) const;
  std::uint64_t room_for_log(const Coverage& coverage) const;
  base::Result<> expire(const Folder& folder, const Coverage& coverage);
  /// The time after which the retention needs another database.
  base::Duration snapshot_interval() const;
  std::vector<Sent> take_chunks_to_join(const Timeline& timeline);
  base::Result<> join(const Folder& folder);

  const Ports ports_;

  mutable std::mutex mutex_;
  Progress progress_ ETCDPP_GUARDED_BY(mutex_);
  std::deque<Sent> sent_ ETCDPP_GUARDED_BY(mutex_);
  /// The value of Progress::begun for which there is a beginning, or 0.
  std::atomic<std::uint64_t> confirmed_{0};

  // Only step() uses these.
  Progress listed_;
  base::Instant next_listing_{};
  std::uint64_t room_ = 0;
  /// When the next database leaves the time of the retention.
  std::optional<std::int64_t> next_expiry_;
  /// The paths of the chunks that the last joined one replaces.
  std::vector<std::string> replaced_;
  bool may_delete_ = true;
};

}  // namespace etcdpp::archive
