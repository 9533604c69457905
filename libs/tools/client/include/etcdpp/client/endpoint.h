#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::client {

/// What the scheme of an endpoint says about TLS. `http` and `unix` switch it off, `https` and `unixs` switch it on.
/// For an address without a scheme, the options decide.
enum class EndpointTls { kByOptions, kOff, kOn };

/// An address of a member: the text of the user, and the address that gRPC connects to.
struct Endpoint {
  std::string text;     ///< as given, for messages and tables
  std::string target;   ///< gRPC name: "dns:///host:port" or "unix:path"
  std::string address;  ///< host:port or path, as a log line names the peer
  EndpointTls tls = EndpointTls::kByOptions;
};

/// Reads `host:port`, `:port` (this machine), `http://host:port`, `https://host:port`, `unix:path` and `unixs:path`.
/// Two slashes may precede the path of a socket. The path of an http URL is ignored.
/// Errors: Errc::kBadEndpoint with the text.
base::Result<Endpoint> parse_endpoint(std::string_view text);

/// Reads a list of endpoints, and keeps their order. An invalid endpoint is left out with a warning, so that the others
/// can still be used.
/// Errors: Errc::kNoEndpoints if the list is empty; Errc::kBadEndpoint if no endpoint is valid.
base::Result<std::vector<Endpoint>> parse_endpoints(const std::vector<std::string>& texts,
                                                    base::Logger& logger = base::null_logger());

}  // namespace etcdpp::client
