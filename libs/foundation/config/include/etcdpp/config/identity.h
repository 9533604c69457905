#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/config/initial_cluster.h>

namespace etcdpp::config {

/// etcd derives the ids of members and clusters from a SHA-1: its first eight bytes, big-endian. These functions are
/// pure.

/// The SHA-1 covers the sorted peer URLs, joined without a separator, and then the token. For a member that is added to
/// a running cluster, the token is empty, and the time of the request in seconds follows. Ids are printed in lower-case
/// hexadecimal without padding (base::hex).
std::uint64_t member_id(std::vector<std::string> peer_urls, std::string_view token,
                        std::optional<std::int64_t> unix_seconds = {});

/// The SHA-1 covers the member ids in ascending order, as eight big-endian bytes each.
std::uint64_t cluster_id(std::vector<std::uint64_t> member_ids);

/// A member of the initial cluster, with its id.
struct BootstrapMember {
  std::uint64_t id = 0;
  std::string name;
  std::vector<std::string> peer_urls;
};

struct BootstrapIdentity {
  std::uint64_t cluster_id = 0;
  /// Sorted by id. The first entries of the log add the members in this order.
  std::vector<BootstrapMember> members;
};

/// Computes the ids of all members in `--initial-cluster`. It refuses an id of zero, and two equal ids.
base::Result<BootstrapIdentity> bootstrap_identity(const InitialCluster& cluster, std::string_view token);

}  // namespace etcdpp::config
