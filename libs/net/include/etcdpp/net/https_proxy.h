#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace etcdpp::net {

class IoThread;

/// An HTTP proxy that opens tunnels with CONNECT (RFC 9110). TLS runs through the tunnel, up to the server.
struct HttpsProxy {
  /// A name, or an IP address without brackets.
  std::string host;
  std::uint16_t port = 0;
  /// "USER:PASSWORD" for basic authentication, or empty.
  std::string login{};
};

/// Chooses the proxy, or none, for the https requests that any HttpClient of `thread` sends from now on. It is meant
/// for callers that have a thread of their own. The proxy has ClientTimeouts::connect to accept the connection, and 10
/// s to open the tunnel. Threads: only `thread`. This header is internal, and may change.
void set_https_proxy(IoThread& thread, std::optional<HttpsProxy> proxy);

}  // namespace etcdpp::net
