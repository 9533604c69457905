#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/peering/peer_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// What another member says about its database.
enum class PeerStore {
  kUnknown,  ///< it has not answered, or belongs to another cluster
  kEmpty,    ///< it has neither keys nor a version of the cluster, which the first leader decides
  kUsed,
};

using AskPeer = std::function<void(net::OutgoingRequest, Done<PeerAnswer>)>;
/// Asks with requests that etcd answers too, also while it has no leader.
void ask_about_store(const AskPeer& ask, std::uint64_t cluster_id, std::function<void(PeerStore)> done);

/// Keeps a member that has begun empty from taking its store for that of members who were restored from a snapshot.
///
/// With the same flags, both kinds of members have the same ids, and the same first entries, one for each member. So
/// raft takes them for equal, although the restored ones have data before the first entry. Until a member has more than
/// these entries, the guard stands between its raft and the network:
///
/// - The member tells a leader that its log is empty. A leader that has begun empty too then sends the first entries,
///   which shows that it has no data before them. A restored one cannot, and sends its database.
/// - The member asks only empty members for their votes, and none once it has seen one with data. In a cluster that
///   has begun empty, such a member has a longer log, and so has one in each majority.
///
/// It stores nothing: after a restart, the log shows whether the doubt remains. Threads: any.
class OriginGuard {
 public:
  struct Ports {
    std::uint64_t cluster_id = 0;
    const std::atomic<std::uint64_t>& applied;
    base::Logger& logger;
    /// Each answer must have come before the guard is destroyed.
    std::function<void(raft::NodeId, net::OutgoingRequest, Done<PeerAnswer>)> ask;
    std::function<void(raft::Message)> send;
  };

  /// `first_entries` is the length of a log that has only the first entries, with an empty store. With 0, there is no
  /// doubt, and the guard lets everything pass.
  OriginGuard(raft::Index first_entries, Ports ports);

  /// Takes the requests for votes out of `messages`, and sends them when their recipients have said that they are
  /// empty.
  void hold_back_campaign(std::vector<raft::Message>& messages);
  /// Returns what raft gets for this message of another member.
  raft::Message admit(raft::Message message);
  /// Refuses a database that ends with the first entries. Raft would drop it, and report that this member has it.
  base::Result<> admit_snapshot(raft::NodeId from, raft::Index index);

 private:
  bool in_doubt() const;
  void ask(raft::NodeId id, std::function<void()> if_empty);

  const raft::Index first_entries_;
  const Ports ports_;
  std::atomic<bool> settled_;
  std::atomic<bool> met_data_{false};
};

}  // namespace etcdpp::server
