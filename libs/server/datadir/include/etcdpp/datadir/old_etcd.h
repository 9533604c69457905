#pragma once

#include <optional>
#include <string>
#include <vector>

#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// etcd 3.4 and older end with a panic at entries that each newer member writes at its start. So etcdpp neither joins
/// such a cluster nor continues one of its members.

/// Whether a cluster has this version because of such members. 3.0 says only that a member has never answered.
bool is_version_of_old_cluster(const std::optional<Version>& cluster);

/// The member for which way_from_old_etcd() spells out the commands.
struct MovingMember {
  std::uint64_t id = 0;
  std::string data_dir;
  std::string wal_dir{};  ///< empty if the log is within the data directory
};

/// The sentences that tell the operator how to move the cluster of these members to etcdpp. The way needs no etcd
/// other than the old one, and leaves its files as they are.
std::string way_from_old_etcd(const std::vector<MemberRecord>& members, const MovingMember& example);

}  // namespace etcdpp::server
