#pragma once

#include <string>
#include <vector>

#include <etcdpp/config/initial_cluster.h>

namespace etcdpp::ctl {

/// How the peer URLs in the member list compare with a member's --initial-advertise-peer-urls.
enum class PeerUrlMatch {
  kNotCompared,
  kSame,
  kDifferent,
  kFlagUnset,   ///< The flag has its default. Operators may drop it after the first start.
  kUnresolved,  ///< Only the hosts differ, and one of the names cannot be resolved here.
};

/// As in etcd, a name equals the address that it resolves to. `resolve` is called only if the texts differ.
PeerUrlMatch compare_peer_urls(const std::vector<std::string>& stored, const std::vector<std::string>& advertised,
                               const config::Resolver& resolve = config::address_of);

}  // namespace etcdpp::ctl
