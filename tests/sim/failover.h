#pragma once

#include <cstdint>
#include <string>

namespace etcdpp::sim {

/// Compares the fast failover with raft's ordinary election, and prints a table. Clusters of three and five members
/// with round trips from 1 to 400 ms lose their leaders again and again while their clients send requests. Each cluster
/// runs twice: the process of the leader is killed, or its machine falls silent.
///
/// Returns whether all of this holds: the median of the fast failover is never the longer one, and is below 100 ms at
/// 1 ms; wrong evidence of a follower deposes nobody; no write is lost or applied twice, and no read is stale.
///
/// `directory` is for the real files of the databases. Each line of the table is made of `seeds` clusters.
bool compare_failovers(std::uint64_t first_seed, std::uint64_t seeds, const std::string& directory);

}  // namespace etcdpp::sim
