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

/// Forwards lease renewals from a follower to the leader in batches (`POST /etcdpp/leases`, see
/// docs/formats/peer-requests.md). In etcd's protocol, each renewal occupies a connection for a round trip. Batching
/// delays a renewal by at most a sixteenth of a round trip. If the leader does not support batches, each renewal is
/// sent separately.
///
/// Threads: the I/O thread of the peer port. The queue is bounded, because each renewal belongs to an open client call.
class LeaseBatches final : private net::Timer {
 public:
  static constexpr std::size_t kMaxRenewals = 2048;
  /// Sent instead of a TTL if the receiver is not the leader, or has timed out.
  static constexpr std::int64_t kRefused = -1;
  /// Sent instead of a TTL if the renewal is still pending. The follower repeats it separately.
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
  base::Instant alone_until_{};  // when to try batching again with a leader that did not support it
};

/// Serves batches on the leader. The member must outlive the server.
void add_lease_batch_endpoint(net::HttpServer& server, Member& member);

}  // namespace etcdpp::server
