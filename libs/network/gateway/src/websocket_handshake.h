#pragma once

#include <expected>

#include <etcdpp/net/http1.h>

namespace etcdpp::gateway {

/// Judges a request that asks for WebSocket (RFC 6455, 4.2). The result is the headers of the answer 101, or the
/// refusal.
std::expected<net::HttpHeaders, net::HttpResponse> answer_handshake(const net::HttpRequest& request);

/// A browser cannot set the header Authorization for a WebSocket. So, as in etcd, the cookie `token` or the protocols
/// "Bearer, TOKEN" take its place, in this order. This function puts what they say into that header.
void move_token_to_authorization(net::HttpRequest& request);

}  // namespace etcdpp::gateway
