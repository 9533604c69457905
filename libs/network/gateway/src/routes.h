#pragma once

#include <span>
#include <string_view>

namespace etcdpp::gateway {

/// A path of the gateway, without "/v3", and the gRPC method that it calls.
struct Route {
  std::string_view path;
  std::string_view method;
};

/// All paths of etcd 3.7.
std::span<const Route> routes();

/// Whether a call of this method waits for other clients, for any length of time, before its response begins.
bool waits_for_others(std::string_view method);

}  // namespace etcdpp::gateway
