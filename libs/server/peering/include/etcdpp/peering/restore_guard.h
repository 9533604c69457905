#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/peering/message_filters.h>
#include <etcdpp/repair/finding.h>
#include <etcdpp/repair/known_loss.h>

namespace etcdpp::server {

class Member;
class Questions;

/// Keeps a member from voting with the old cluster after a snapshot was restored into its old data directory.
///
/// `snapshot restore` with the old token keeps the member and cluster IDs, although the member has lost entries that it
/// acknowledged. (`restore` changes the cluster ID instead.) The guard drops Raft messages, except those of peers from
/// the same restore: they have the same keys at the restored revision, and have never seen this member serve clients.
///
/// - If a quorum or the leader is from the same restore, the old cluster is gone, and the guard clears the KnownLoss.
/// - If any other leader appears first, the old cluster is still running. The member restarts, and is refilled from it.
///
/// The guard ends when the member applies an entry from a leader. That entry has a higher term than all that the member
/// had before the restore, so Raft's own rules are safe again.
///
/// Threads: only the owner calls start() and stop(). A background thread polls the peers.
class RestoreGuard final : public MessageFilter {
 public:
  struct Ports {
    Member& member;
    repair::KnownLoss loss;
    std::shared_ptr<net::Tls> tls;
    /// As in RepairMonitor::Ports. If it is null, the member fails instead.
    std::function<void(const repair::Finding&)> restart;
  };
  /// The member must not run yet.
  explicit RestoreGuard(Ports ports);

  base::Result<> start();
  /// Waits for any request in flight. It is idempotent.
  void stop() { thread_.join(); }

  bool admits_incoming(raft::Message& message) override;
  bool admits_outgoing(const raft::Message& message) override { return trusts(message.to); }

 private:
  enum class Origin {
    kUnknown,
    kOther,
    kSameRestore,  ///< No member has served since the restore.
    kSameKeys,     ///< Others have served. Only a leader is sure to know whether this member was among them.
  };

  bool is_over() const;
  bool trusts(raft::NodeId peer);
  base::Result<> run();
  Origin ask(Questions& questions, const std::vector<std::string>& urls) const;
  base::Result<> trust(const std::set<raft::NodeId>& peers);
  base::Result<> yield_to(raft::NodeId leader) const;

  const Ports ports_;
  const raft::Index restored_index_;
  /// The last peer that has sent a message which only leaders send.
  std::atomic<raft::NodeId> leader_{raft::kNone};
  std::mutex mutex_;
  std::set<raft::NodeId> trusted_ ETCDPP_GUARDED_BY(mutex_);
  LowPriorityThreads thread_{"restore"};
};

}  // namespace etcdpp::server
