#pragma once

#include <string>

namespace etcdpp::net {

/// What the handshake of a connection with TLS has shown about the client.
struct TlsPeer {
  /// Whether the client has presented a certificate, which was accepted.
  bool verified = false;
  /// The last common name of that certificate. It may be empty, or contain zero bytes.
  std::string common_name{};
};

}  // namespace etcdpp::net
