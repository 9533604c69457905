#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/net/http_client.h>
#include <etcdpp/peering/message_filters.h>
#include <etcdpp/peering/peer_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// What another member says about its database.
enum class PeerStore {
  kUnknown,  ///< it has not answered, or belongs to another cluster
  kEmpty,    ///< it has neither keys nor a version of the cluster, which the first leader decides
  kUsed,
  kRestored,  ///< it has the same flags, but `etcdppctl restore` has given it a new cluster ID
};

using AskPeer = std::function<void(net::OutgoingRequest, Done<PeerAnswer>)>;
/// Asks with requests that etcd answers too, also while it has no leader.
void ask_about_store(const AskPeer& ask, std::uint64_t cluster_id, std::function<void(PeerStore)> done);

/// Prevents divergence when some members were restored from a snapshot, and this one bootstrapped with no data.
///
/// The same flags give both kinds of member the same IDs and the same bootstrap entries. Raft therefore considers them
/// up to date with each other, although their databases differ. Until this member has applied more than the bootstrap
/// entries, the guard filters its Raft messages:
///
/// - The member tells a leader that its WAL is empty. A leader that also started empty then sends the bootstrap
///   entries. A restored leader cannot, and sends a snapshot.
/// - The member requests votes only from empty peers, and stops campaigning once it has seen a peer with data. That
///   blocks no normal election, because every quorum then includes a member with a longer WAL.
///
/// The guard stores nothing: after a restart, the WAL shows whether it is still needed. Threads: any.
class OriginGuard final : public MessageFilter {
 public:
  struct Ports {
    std::uint64_t cluster_id = 0;
    const std::atomic<std::uint64_t>& applied;
    base::Logger& logger;
    /// Each answer must have come before the guard is destroyed.
    std::function<void(raft::NodeId, net::OutgoingRequest, Done<PeerAnswer>)> ask;
    /// Sends a message unfiltered, so the guard must be the last filter.
    std::function<void(raft::Message)> send;
    /// Called once if a peer was restored under a new cluster ID, which this member cannot adopt while it runs.
    std::function<void()> on_restored_peer = [] {};
  };

  /// `first_entries` is the number of bootstrap entries if the member has nothing else. 0 disables the guard.
  OriginGuard(raft::Index first_entries, Ports ports);

  /// Holds back a vote request, and sends it once its recipient has confirmed that it is empty.
  bool admits_outgoing(const raft::Message& message) override;
  /// Rejects an append, and passes a heartbeat to Raft in its place.
  bool admits_incoming(raft::Message& message) override;
  /// Refuses a snapshot at the last bootstrap entry. Raft would ignore it, and yet acknowledge it.
  base::Result<> admit_snapshot(raft::Message& message) override;

 private:
  bool in_doubt() const;
  void ask(raft::NodeId id, std::function<void()> if_empty);

  const raft::Index first_entries_;
  const Ports ports_;
  std::atomic<bool> settled_;
  std::atomic<bool> met_data_{false};
};

}  // namespace etcdpp::server
