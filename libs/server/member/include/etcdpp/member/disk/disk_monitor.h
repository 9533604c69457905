#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include <etcdpp/backend/reserve.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// What the files of a member say about their room.
struct LocalDiskState {
  DiskSpace wal = DiskSpace::kEnough;
  backend::RoomLeft database{};
  bool data_disk_full = false;
  /// Apply takes no more entries before the next commit.
  bool apply_waits = false;
  /// This member needs the leader's database, which did not fit.
  bool snapshot_does_not_fit = false;
};

/// Decides how a member behaves when disks are full: from its files and from what the others have told, it makes the
/// DiskStatus of MemberState. It makes no system call.
///
/// A member that lacks room tells the others at once, and again each second. Members that say nothing have room, like
/// those of etcd. So no message is sent while all is well, and nothing has to be cleared when there is room again.
///
/// Threads: update() in the task loop, everything else in any.
class DiskMonitor {
 public:
  struct Voters {
    std::size_t count = 0;
    /// The voters with which messages pass. This member is among them if it votes.
    std::vector<raft::NodeId> reached{};
  };
  struct Ports {
    const config::Config& config;
    base::Logger& logger;
    MemberState& member;
    std::function<LocalDiskState()> files;
    std::function<Voters()> voters;
    std::function<void(DiskSpace)> report_to_peers;
    /// Gives the leadership to a member with more room.
    std::function<void()> hand_over;
    std::function<void(DiskStatus)> on_change;
  };
  /// What another member has told counts for this long.
  static constexpr base::Duration kReportLifetime = std::chrono::seconds(5);
  /// A better DiskSpace counts when it has lasted this long, so that a member near a limit does not waver.
  static constexpr base::Duration kRecoveryDelay = std::chrono::milliseconds(500);

  explicit DiskMonitor(Ports ports) : ports_(std::move(ports)) {}

  /// Call this at each tick, after on_peer_report(), and after each step of apply while a file cannot grow.
  void update(base::Instant now);
  /// `from` must be a member, which bounds the memory.
  void on_peer_report(raft::NodeId from, DiskSpace space, base::Instant now);

  DiskSpace disk_space_of(raft::NodeId id) const;
  /// Says what is full, what follows, and what to do. It is empty if all is well.
  std::string explanation() const;

 private:
  struct PeerReport {
    DiskSpace space = DiskSpace::kEnough;
    base::Instant until{};
  };

  DiskSpace debounce(DiskSpace found, base::Instant now);
  DiskStatus evaluate(DiskSpace own) const;
  void publish(DiskStatus status, const LocalDiskState& files);

  const Ports ports_;

  // Only update() uses these.
  base::Instant last_as_bad_{};
  base::Instant report_at_{};
  base::Instant hand_over_at_{};

  mutable std::mutex mutex_;
  std::map<raft::NodeId, PeerReport> reports_ ETCDPP_GUARDED_BY(mutex_);
  std::string explanation_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
