#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/config/initial_cluster.h>
#include <etcdpp/wal/member_record.h>

namespace etcdpp::recovery {

/// A member of a cluster that does not exist yet, as a new data directory describes it.
struct NewMember {
  std::uint64_t id = 0;
  std::uint64_t cluster_id = 0;
  /// All members of the cluster, sorted by id.
  std::vector<wal::MemberRecord> members;
};

/// The flags that name the members of a new cluster. They have etcd's names and defaults.
struct NewMemberFlags {
  std::string name = "default";
  std::string initial_cluster = "default=http://localhost:2380";
  std::string initial_cluster_token = "etcd-cluster";
  std::string initial_advertise_peer_urls = "http://localhost:2380";
};

/// Checks the flags as a member does at its first start, and computes the ids. Each member of the cluster computes the
/// same ids from its own flags. `resolve` is used if a URL is given once by name and once by address. The error is
/// kBadMember, with a sentence that names the flag.
base::Result<NewMember> new_member(const NewMemberFlags& flags, const config::Resolver& resolve = {});

}  // namespace etcdpp::recovery
