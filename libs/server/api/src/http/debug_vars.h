#pragma once

#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::server {

/// /debug/vars has the command line, the memory, the limit of file descriptors and the status of raft, in the format of
/// Go's expvar.
void debug_vars(const Cluster& cluster, net::HttpExchangePtr exchange);

}  // namespace etcdpp::server
