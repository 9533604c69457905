#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/archive/maintenance.h>
#include <etcdpp/archive/upload.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::archive {

/// Sends the entries that a member has applied into its archive, as chunks.
///
/// Nobody waits for it, and it buffers no entries: they stay in the log, up to a limit (segments_to_keep()). At first,
/// and after each error, it lists its timeline's folder to learn where to go on. If that has entries which the cluster
/// does not have, the cluster was rolled back, and begins another timeline.
///
/// Threads: step() in one; the rest in any.
class Shipper {
 public:
  struct Ports {
    const Writer& writer;
    objects::Store& store;
    Maintenance& maintenance;
    /// The timeline of the cluster. It must be a later one than `ended`.
    std::function<Timeline(const std::optional<Timeline>& ended)> timeline;
    /// What the member has applied now. If that is before `wanted`, it first catches up with the leader.
    std::function<base::Result<Applied>(std::uint64_t wanted)> applied;
    /// The entry after which the log of an empty folder begins.
    std::function<std::uint64_t()> beginning;
    /// A chunk ends at the first moment at which it has this size.
    std::uint64_t chunk_bytes = 32U << 20;
  };
  explicit Shipper(Ports ports) : ports_(std::move(ports)) {}

  /// Remembers what the member has applied at this time, if that has changed. While the archive cannot be written, the
  /// moments of about a day stay in memory, and then every second one of them.
  void note(const Applied& moment);
  /// Sends everything up to the last moment. Returns false, without any request, if there was nothing to send.
  base::Result<bool> step();

  struct Stats {
    /// The time of the oldest moment that cannot be restored yet.
    std::optional<std::int64_t> waiting_since{};
    /// The newest moment that can.
    std::optional<wal::Moment> newest{};
    std::uint64_t segments = 0;
    /// How often the log was purged before it was sent.
    std::uint64_t gaps = 0;
  };
  Stats stats() const;

  /// The number of complete segments with entries that are not sent yet.
  std::size_t unarchived_segments() const;
  /// The number of segments that a purge must leave, although `most` are enough for the log. Those that are not sent
  /// yet stay, up to kMaxWaiting more, and none if the disk of the log has less than kMinFree left. 0 means all.
  std::size_t segments_to_keep(std::size_t most) const;
  static constexpr std::size_t kMaxWaiting = 16;
  static constexpr std::uint64_t kMinFree = 1U << 30;

 private:
  base::Result<> list_folder();
  /// Whether the history of this member has the newest state of the folder.
  base::Result<bool> continues(const Coverage& coverage) const;
  base::Result<> send(std::span<const Applied> moments);
  void go_on_after(std::uint64_t index);
  /// Forgets the moments up to the tail, and returns the others.
  std::vector<Applied> waiting();

  const Ports ports_;

  mutable std::mutex mutex_;
  std::vector<Applied> moments_ ETCDPP_GUARDED_BY(mutex_);
  std::uint64_t noted_index_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::optional<wal::Moment> newest_sent_ ETCDPP_GUARDED_BY(mutex_);
  /// `newest` and `waiting_since` as they were when the Maintenance last had a beginning.
  Stats stats_ ETCDPP_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> sent_index_{0};

  // Only step() uses these. The tail is empty until the next survey.
  Timeline timeline_;
  std::optional<LogTail> tail_;
  std::uint64_t last_request_ = 0;
};

}  // namespace etcdpp::archive
