#pragma once

#include <etcdpp/net/http1.h>
#include <etcdpp/net/http_client.h>

#include "upstream.h"

namespace etcdpp::proxy {

/// Registers the HTTP endpoints. /health reads a key from a member, and /proxy/health also creates a watcher. A member
/// that rejects these requests for lack of a token counts as healthy. /metrics relays a member's metrics.
void add_http_endpoints(net::HttpServer& http, Upstream& upstream, net::HttpClient& client);

}  // namespace etcdpp::proxy
