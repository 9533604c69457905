#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/config/config.h>
#include <etcdpp/member/loops/wal_loop.h>

namespace etcdpp::server {

/// Does the slow work about the room of a member. It prepares the next segment of the log, and looks at the free space
/// of both disks. If the next segment or the database does not fit, it gives up the segments that a start does not
/// need, also those that --max-wals would keep. A log thus goes on for ever within the room of two segments.
///
/// Threads: step() in the thread `wal-prealloc`, everything else in any.
class SpaceReclaimer {
 public:
  struct Ports {
    const config::Config& config;
    base::Env& env;
    WalLoop& log;
    std::function<bool()> database_grows;
    /// Asks for a snapshot, after which the log releases its older segments.
    std::function<void()> snapshot_soon;
    /// Deletes the released segments except the newest `keep`, and returns how many it has deleted.
    std::function<std::size_t(std::size_t keep)> purge;
  };
  explicit SpaceReclaimer(Ports ports) : ports_(std::move(ports)) {}

  /// `unarchived` is the number of complete segments that --wal-archive has not copied yet. They stay as long as the
  /// log has more than its reserve. Returns the time until the next step.
  base::Duration step(std::size_t unarchived);

  /// Whether the database must leave the free space to the log for a moment. A log without room for its next segment
  /// would come to an end, whatever the database frees within its file.
  bool wal_has_priority() const { return wal_has_priority_.load(); }
  bool wal_disk_full() const { return wal_disk_full_.load(std::memory_order_relaxed); }
  bool data_disk_full() const { return data_disk_full_.load(std::memory_order_relaxed); }

 private:
  /// Returns whether that has freed space.
  bool give_up_segments(std::size_t unarchived);
  std::uint64_t free_space(const std::string& directory) const;

  const Ports ports_;
  std::atomic<bool> wal_has_priority_{true};
  std::atomic<bool> wal_disk_full_{false};
  std::atomic<bool> data_disk_full_{false};
};

}  // namespace etcdpp::server
