#include <etcdpp/config/restored_cluster_id.h>

#include <algorithm>

#include <etcdpp/config/identity.h>

namespace etcdpp::config {

std::uint64_t restored_cluster_id(std::uint64_t bootstrap_id, std::uint32_t state_hash, std::uint64_t term) {
  const std::uint64_t hash = cluster_id({bootstrap_id, state_hash, term}) >> 32;
  return bootstrap_id ^ (std::max<std::uint64_t>(hash, 1) << 32);
}

bool is_restored_cluster_id(std::uint64_t id, std::uint64_t bootstrap_id) {
  return id != bootstrap_id && static_cast<std::uint32_t>(id) == static_cast<std::uint32_t>(bootstrap_id);
}

}  // namespace etcdpp::config
