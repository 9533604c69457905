#pragma once

#include <string>
#include <vector>

namespace etcdpp::net {

/// All names of an address in the form of canonical_address(), without a dot at their end: those in /etc/hosts, or else
/// those in DNS. getnameinfo() would tell only the first, and a pod has a name for each of its services.
///
/// Threads: any that may wait for half a minute.
std::vector<std::string> names_of_address(const std::string& address);

}  // namespace etcdpp::net
