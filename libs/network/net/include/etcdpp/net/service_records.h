#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::net {

/// The name of the SRV records of a service: "_etcd-client._tcp.example.com", or "_etcd-client-blue._tcp.example.com" with the
/// suffix "blue".
std::string service_name(std::string_view service, std::string_view suffix, std::string_view domain);

/// Where a service runs, according to the SRV records of a domain (RFC 2782): "host:port" of each record, in the order of
/// priority and weight. `name` is what service_name() returns.
///
/// Threads: any. The call blocks until a name server of /etc/resolv.conf answers, or until the resolver of the system gives
/// up. The errors say which name could not be found, and why.
base::Result<std::vector<std::string>> find_service(const std::string& name);

struct ServiceRecord {
  unsigned priority = 0;  ///< Those with the lowest number are used.
  unsigned weight = 0;    ///< Among them, each gets this share.
  std::string target;     ///< "host:port"
};
/// The same as find_service(), with all that the records say.
base::Result<std::vector<ServiceRecord>> find_service_records(const std::string& name);

}  // namespace etcdpp::net
