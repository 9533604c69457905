#pragma once

#include <vector>

#include <etcdpp/metrics/families.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/transport/peer_numbers.h>

namespace etcdpp::server {

/// Adds the families etcd_network_… about the other members: whether they are connected, bytes, failures, round trips, and databases.
/// The families etcdpp_peer_… tell when each was last heard, why it cannot be reached, and how its clock differs.
void collect_peers(raft::NodeId self, const std::vector<transport::PeerNumbers>& peers, base::Instant now, Families& families);

}  // namespace etcdpp::server
