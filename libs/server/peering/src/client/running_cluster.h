#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/config/initial_cluster.h>
#include <etcdpp/datadir/bootstrap.h>

#include "questions.h"

namespace etcdpp::server {

/// The cluster ID and the membership, as one peer reports them.
struct RunningCluster {
  std::uint64_t id = 0;
  std::vector<MemberRecord> members;
  std::string told_by{};  ///< a peer URL
};

/// Reads the answer to /members. Empty if this is no list of members.
std::optional<RunningCluster> read_members(const PeerAnswer& answer);

/// Returns the first response for which `fits` is true, or else the first valid one. The check is needed because
/// another cluster may have taken over the address of a stopped member.
std::optional<RunningCluster> find_cluster(Questions& questions, const std::vector<std::string>& urls,
                                           base::Duration timeout,
                                           const std::function<bool(const RunningCluster&)>& fits);

/// Whether the lists are equal, in any order, as they are or with their names resolved.
bool same_urls(std::vector<std::string> a, std::vector<std::string> b,
               const config::Resolver& resolve = config::address_of);

Joining join_as(std::uint64_t self, RunningCluster cluster, base::Logger& logger);

}  // namespace etcdpp::server
