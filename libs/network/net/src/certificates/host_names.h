#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::net {

/// The one text of an IP address, which may be in brackets. An IPv4 address within IPv6 is written as IPv4. The result
/// is empty if `host` is no address.
std::optional<std::string> canonical_address(std::string_view host);
/// The same for an address of 4 or 16 bytes.
std::optional<std::string> address_from_bytes(std::string_view bytes);

/// Whether a DNS name of a certificate stands for this host name. A wildcard is one whole first label.
bool dns_name_matches(std::string_view pattern, std::string_view host);

}  // namespace etcdpp::net
