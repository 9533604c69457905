#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/member/loops/peers.h>
#include <etcdpp/member/loops/standstill.h>
#include <etcdpp/member/loops/succession.h>
#include <etcdpp/raft/raw_node.h>
#include <etcdpp/raft/storage.h>
#include <etcdpp/state/disk_space.h>

namespace etcdpp::server {

/// Decides what raft leaves to its owner: when a member campaigns, when it hands the leadership over, and which
/// messages it refuses. It tells raft what it has decided, and RaftLoop then carries out the resulting Ready.
///
/// The class is pure: the caller passes in the time and the state of the disks. Threads: the raft loop.
class RaftPolicy {
 public:
  /// The state of the member outside of raft.
  struct Health {
    DiskStatus disk{};
    /// Its data differ from those of a majority.
    bool diverged = false;
    /// What an fdatasync of the WAL takes.
    base::Duration sync{};
    /// For how long a commit of the database has been due, and whether apply waits for it.
    base::Duration uncommitted_for{};
    bool apply_waits = false;
  };
  /// A request to hand the leadership over. The errors are kNotLeader, kBadTransferee, and kTimeoutLeaderTransfer.
  struct Transfer {
    /// With kNone, the connected voter is chosen that has caught up, has the most disk space and the longest log. Any
    /// new leader is then a success, and the error comes as soon as raft has given the transfer up.
    raft::NodeId to;
    base::Instant deadline;
    std::function<DiskSpace(raft::NodeId)> disk_space_of;
    /// Runs when the other member leads.
    Done<void> done;
  };
  struct Verdict {
    bool admitted = false;
    /// The index at which the leader contradicts this member's log (find_contradiction). The member must then stop.
    std::optional<raft::Index> contradiction{};
  };

  /// All arguments must outlive this object. `log` is the storage of `raft`.
  RaftPolicy(raft::RawNode& raft, raft::MemoryStorage& log, const Peers& peers, const config::Config& config,
             base::Logger& logger);

  /// Whether raft gets a tick. A member that takes no entries must not campaign. Threads: any.
  static bool lets_raft_tick(DiskStatus disk, bool leads) { return leads || !disk.stalled(); }
  /// Call this at each tick, whether raft has got it or not.
  void tick(base::Instant now, const Health& health);
  /// Call this after each step of raft. Returns whether it has begun a campaign.
  bool campaign_if_due(base::Instant now);
  /// For the election that follows when the process of the leader has ended.
  Succession& succession() { return succession_; }

  void transfer_leadership(Transfer transfer);
  void leader_changed();

  /// Whether raft may see this message of another member. `committed` is the last commit index given to the WAL.
  Verdict judge(const raft::Message& message, base::Instant now, DiskStatus disk, raft::Index committed);

 private:
  struct Begun {
    Transfer transfer;
    raft::Term term;
  };

  void shorten_first_election();
  void settle_transfers(base::Instant now);
  void hand_over_if_disk_hangs(base::Instant now, const Health& health);

  raft::RawNode& raft_;
  raft::MemoryStorage& log_;
  const Peers& peers_;
  base::Logger& logger_;
  const raft::NodeId self_ = raft_.status().id;
  Standstill standstill_;
  Succession succession_;
  std::int64_t ticks_to_await_peers_;  // for shorten_first_election()
  std::vector<Begun> transfers_;
};

}  // namespace etcdpp::server
