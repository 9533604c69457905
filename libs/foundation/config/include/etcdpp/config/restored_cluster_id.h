#pragma once

#include <cstdint>

namespace etcdpp::config {

/// Returns the cluster ID for a restore that raises the Raft term.
///
/// A member with a raised term would depose the leader of any surviving old members. A different cluster ID prevents
/// that, because every version of etcd and etcdpp rejects Raft messages from other clusters.
///
/// `bootstrap_id` is the ID that the --initial-cluster flags give. The result keeps its low 32 bits, so that a member
/// with those flags and no data can recognize its cluster. The high 32 bits always differ from it, and are a hash of
/// all arguments. Members are restored separately, possibly by different releases, so this function must not change.
std::uint64_t restored_cluster_id(std::uint64_t bootstrap_id, std::uint32_t state_hash, std::uint64_t term);

/// Whether restored_cluster_id() can have derived `id` from `bootstrap_id`.
bool is_restored_cluster_id(std::uint64_t id, std::uint64_t bootstrap_id);

}  // namespace etcdpp::config
