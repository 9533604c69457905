#pragma once

#include <memory>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/datadir/bootstrap.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::server {

/// Asks the members of a running cluster about a new member, before its files are created. Only a start with an empty data directory
/// does this.
///
/// With --initial-cluster-state=existing, the result has the ids of this member and of the cluster. The members must agree with
/// --initial-cluster. A member that has already been running under this id is refused: its files are lost, and with them its votes,
/// so it could break promises.
/// With `new`, the others are asked for a second only, since they may be starting, too. The result is empty, unless they were
/// just restored from a snapshot: this member then joins them. In both cases, a cluster with etcd 3.4 or older is refused.
///
/// Threads: it waits for the network, up to 10 s for each address. The errors are single lines that say what to do.
base::Result<std::optional<Joining>> ask_cluster(const config::Config& config, std::shared_ptr<net::Tls> tls, const base::Clock& clock, base::Logger& logger);

}  // namespace etcdpp::server
