#pragma once

#include <optional>
#include <span>
#include <string>

namespace etcdpp::net {

/// Chooses the servers of a listener that relays (Protocols::relay). Such a listener connects each client to a server,
/// and passes the bytes on in both directions without looking at them. If one side reads nothing, the other is not read
/// either, so a connection holds at most two reads for each direction.
///
/// Threads: the functions run in the I/O threads of the listener. Addresses are "host:port".
class RelayTargets {
 public:
  virtual ~RelayTargets() = default;
  /// The server for a client, for which those in `failed` have been tried. Without one, the client is disconnected.
  virtual std::optional<std::string> choose(std::span<const std::string> failed) = 0;
  virtual void on_connected(const std::string& address) = 0;
  virtual void on_failed(const std::string& address, const std::string& why) = 0;
};

}  // namespace etcdpp::net
