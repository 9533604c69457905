#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "addresses.h"

namespace etcdpp::objects {

/// The value of HTTPS_PROXY. The functions here are pure.
struct Proxy {
  Endpoint server;
  /// "USER:PASSWORD", or empty.
  std::string login{};
};

/// Reads "[http://][USER:PASSWORD@]HOST[:PORT]". The user and the password are percent-encoded.
std::optional<Proxy> parse_proxy(std::string_view url);

/// Whether a value of NO_PROXY covers the server. Commas separate its entries: "*", a host or a domain with an optional
/// port, or a network such as 10.0.0.0/8. No name is looked up.
bool bypasses_proxy(std::string_view no_proxy, const Endpoint& server);

}  // namespace etcdpp::objects
