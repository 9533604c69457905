#pragma once

#include <string>

#include <etcdpp/config/config.h>

namespace etcdpp::config {

/// The IP address from which the member connects to other members, who may compare it with its certificate. With the
/// gate SetMemberLocalAddr, that is the first address in --initial-advertise-peer-urls that is neither loopback nor
/// unspecified. Host names do not count, as in etcd. The result is empty if the system chooses.
std::string peer_source_address(const Config& config);

}  // namespace etcdpp::config
