#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::net {

/// The addresses of a host, such as "10.0.0.1" and "::1", in the order in which to try them. The C library finds them,
/// so a name that /etc/hosts has needs no name server.
///
/// Errors: std::errc::host_unreachable, with the name and the cause. Threads: any. It may block for half a minute.
base::Result<std::vector<std::string>> find_addresses(const std::string& host);

/// Whether `host` is an address already, for which find_addresses() does not block.
bool is_address(const std::string& host);

}  // namespace etcdpp::net
