#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>

namespace etcdpp::net {

class Tls;

/// Makes a handshake of TLS with each "host:port", all at once, and sends nothing else. The result has a text for each:
/// why it has failed, or nothing if the server has shown a certificate that `tls` accepts.
///
/// Threads: it blocks the caller for at most twice `patience`.
std::vector<std::string> check_servers(std::span<const std::string> addresses, const std::shared_ptr<Tls>& tls,
                                       base::Duration patience);

}  // namespace etcdpp::net
