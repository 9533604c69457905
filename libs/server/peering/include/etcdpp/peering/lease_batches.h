#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/lease/lease_row.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/peering/peer_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

class Member;
class PeerNetwork;

/// Sends the renewals of a follower's clients to the leader. In etcd's protocol, each renewal occupies a connection for
/// a round trip. So renewals that come at about the same time travel as one request, which delays them by at most a
/// sixteenth of the round trip. If the leader does not know such requests, like etcd, each renewal has its own.
///
/// The request is POST /etcdpp/leases. It and its answer are a LeaseCheckpointRequest, which serves as a list of pairs:
/// the id of a lease, and in the answer its TTL, 0 if there is no such lease, or one of the two negative numbers below.
///
/// Threads: the I/O thread of the peer port. Limit: each renewal belongs to an open call, and a request has at most
/// kMaxRenewals.
class LeaseBatches final : private net::Timer {
 public:
  static constexpr std::size_t kMaxRenewals = 2048;
  /// The member that was asked does not lead, or could not decide in time.
  static constexpr std::int64_t kRefused = -1;
  /// The renewal waits for the log or for apply. The others must not wait with it, so it is repeated alone.
  static constexpr std::int64_t kUndecided = -2;

  LeaseBatches(PeerNetwork& network, net::IoThread& thread) : network_(network), thread_(thread) {}

  /// See Peers::renew_lease().
  void renew(raft::NodeId leader, lease::LeaseId id, Done<std::int64_t> done);

 private:
  struct Renewal {
    lease::LeaseId id;
    Done<std::int64_t> done;
  };

  void on_timer() override { send_gathered(); }
  void send_gathered();
  void send_alone(raft::NodeId leader, Renewal renewal);
  void answered(raft::NodeId leader, std::vector<Renewal> renewals, const base::Result<PeerAnswer>& answer);

  PeerNetwork& network_;
  net::IoThread& thread_;
  raft::NodeId leader_ = raft::kNone;
  std::vector<Renewal> gathered_;  // for leader_
  base::Instant next_batch_{};
  base::Instant alone_until_{};  // leader_ knows no batches; it is tried again then, since it may have been upgraded
};

/// Lets the member answer these requests. It must outlive the server.
void add_lease_batch_endpoint(net::HttpServer& server, Member& member);

}  // namespace etcdpp::server
