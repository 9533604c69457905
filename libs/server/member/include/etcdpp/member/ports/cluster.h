#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/base/executor.h>
#include <etcdpp/member/loops/proposer.h>
#include <etcdpp/member/loops/read_indexer.h>
#include <etcdpp/raft/status.h>
#include <etcdpp/state/cluster_facts.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

class ApplyLoop;
class Peers;
class RaftLoop;
class DiskMonitor;
class TaskLoop;

/// The cluster, as the services of one member see it: whom it consists of, who leads, and how to get its consent to a
/// write or to a linearizable read.
///
/// Threads: any. Ownership: this only refers to parts of the member, which must outlive whoever has a copy.
class Cluster {
 public:
  struct Parts {
    const MemberState& state;
    Proposer& proposer;
    ReadIndexer& read_indexer;
    RaftLoop& raft;
    const ApplyLoop& apply;
    TaskLoop& tasks;
    const Peers& peers;
    const DiskMonitor& disk_monitor;
  };
  explicit Cluster(const Parts& parts) : parts_(parts) {}

  /// The ids of this member and of the cluster, the term, the leader, and how far the log is.
  const MemberState& state() const { return parts_.state; }
  /// The members, the alarms and the versions. Never null.
  std::shared_ptr<const ClusterFacts> facts() const;
  bool is_only_voter() const;
  /// The id of a member that is known to stop at a change of users or roles, because it is an older etcdpp.
  std::optional<std::uint64_t> peer_without_users() const;
  /// What is wrong with the room on the disks, and what to do. It is empty if all is well.
  std::string disk_problem() const;
  /// About how many bytes are proposed and not applied yet, if the other members have clients like this one.
  std::uint64_t coming_bytes() const;
  /// What raft knows, for the operator. `reply` runs in the thread of the raft loop.
  void raft_status(std::function<void(raft::Status)> reply) const;

  /// See RaftPolicy::Transfer. `done` runs in the thread of the raft loop.
  void move_leader(raft::NodeId to, base::Instant deadline, Done<void> done) const;

  /// Runs `task` in `home` after one of the next ticks. A request that has not reached a leader uses this to try again.
  void retry_later(base::Executor& home, base::Task task) const;

  /// Brings writes into the log.
  Proposer& proposer() const { return parts_.proposer; }
  /// Tells when a linearizable read may begin.
  ReadIndexer& read_indexer() const { return parts_.read_indexer; }
  /// Raises the NOSPACE alarm for this member. `then` runs in `home` when the alarm is active, or could not be raised.
  void raise_no_space(base::Executor& home, std::move_only_function<void()> then) const;

 private:
  Parts parts_;
};

}  // namespace etcdpp::server
