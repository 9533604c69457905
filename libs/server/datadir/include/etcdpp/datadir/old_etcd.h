#pragma once

#include <optional>
#include <string>
#include <vector>

#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// etcd 3.4 and older panic on entries that each newer member writes at its start. So etcdpp neither joins
/// such a cluster nor takes over one of its members.

/// Whether this cluster version shows a member of etcd 3.4 or older. 3.0 means only that a member has never answered.
bool is_version_of_old_cluster(const std::optional<Version>& cluster);

/// The member for which way_from_old_etcd() prints example commands.
struct MovingMember {
  std::uint64_t id = 0;
  std::string data_dir;
  std::string wal_dir{};  ///< empty if the WAL is within the data directory
};

/// The sentences that tell the operator how to move the cluster of these members to etcdpp. The steps need no etcd
/// other than the old one, and leave its files as they are.
std::string way_from_old_etcd(const std::vector<MemberRecord>& members, const MovingMember& example);

}  // namespace etcdpp::server
