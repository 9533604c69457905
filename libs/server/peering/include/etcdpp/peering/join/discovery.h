#pragma once

#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

/// The members of a new cluster, found without --initial-cluster.
struct DiscoveredCluster {
  std::string initial_cluster;  ///< in the form of that flag
  std::string token;            ///< takes the place of --initial-cluster-token
};

/// Registers this member at another etcd cluster (--discovery-endpoints), and waits until as many members have done so as the cluster
/// shall have. If the endpoints cannot be reached, it tries again without end, as etcd does.
///
/// Threads: it waits for the network, and for the other members. The errors are those of etcd: the cluster is full, or its size is not set.
base::Result<DiscoveredCluster> discover_by_registry(const config::Config& config, const base::Clock& clock, base::Logger& logger);

/// Finds the members by the SRV records of a domain (--discovery-srv). The names of the others are numbers; each member publishes
/// its own name later.
base::Result<DiscoveredCluster> discover_by_dns(const config::Config& config, base::Logger& logger);

}  // namespace etcdpp::server
