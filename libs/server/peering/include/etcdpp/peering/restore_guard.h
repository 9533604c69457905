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
#include <etcdpp/raft/types.h>
#include <etcdpp/repair/finding.h>
#include <etcdpp/repair/known_loss.h>

namespace etcdpp::server {

class Member;
class Questions;

/// Lets a member that was restored in place exchange raft messages only with members of the same restore.
///
/// With the old cluster token, the member has its old id, but not the entries that it acknowledged under that id. A
/// peer is of the same restore if it has the same keys at the restored revision, and has never seen this member serve.
///
/// - If a quorum is of the same restore, or the leader is, the old cluster is gone. The guard removes the fence.
/// - If another leader appears first, the old cluster lives. The member restarts, and is refilled under a floor.
///
/// Every message passes once the member has applied an entry of a leader. That entry has a later term than the old
/// promises, so raft keeps them from then on.
///
/// Threads: admits() in any; the rest in that of the owner. A thread of its own asks the peers.
class RestoreGuard {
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
  RestoreGuard(const RestoreGuard&) = delete;
  RestoreGuard& operator=(const RestoreGuard&) = delete;
  ~RestoreGuard() { stop(); }

  base::Result<> start();
  /// Waits for the question that is being asked. It can be called again.
  void stop();

  /// Whether a message may pass, in either direction. Raft repeats those that are dropped.
  bool admits(const raft::Message& message);

 private:
  enum class Origin {
    kUnknown,
    kOther,
    kSameRestore,  ///< No member has served since the restore.
    kSameKeys,     ///< Others have served. Only a leader is sure to know whether this member was among them.
  };

  bool is_over() const;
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
