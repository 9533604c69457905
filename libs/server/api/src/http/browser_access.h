#pragma once

#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// Decides who may use the HTTP endpoints of the client port, as etcd does. It protects against web pages that make a
/// browser talk to the member.
///
/// --cors: a browser shows a page the answers of another site only if the answer allows the page's origin. Requests from
/// other origins are still answered, but get no WebSocket.
/// --host-whitelist: without TLS, a request for another Host gets status 421.
/// Otherwise, an attacker's page could use a name that leads to this member (DNS rebinding), and the browser would take
/// both for the same site.
///
/// While authentication is on, a JSON request with a certificate that names a user gets status 400: a browser would
/// present that certificate for any page. With --grpc-gateway-cert-auth, certificate_names_caller() decides instead.
///
/// It also answers every OPTIONS request, which is what a browser sends first, and redirects paths such as
/// "//health". The other arguments must outlive the server.
void restrict_browsers(net::HttpServer& server, const config::Config& config, const MemberState& member, base::Logger& logger);

}  // namespace etcdpp::server
