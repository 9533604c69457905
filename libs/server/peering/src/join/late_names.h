#pragma once

#include <chrono>
#include <string>
#include <thread>

#include <etcdpp/base/logger.h>
#include <etcdpp/config/initial_cluster.h>

namespace etcdpp::server {

/// Runs `check`, which takes a config::Resolver and returns a Result. While it fails and a name has not resolved, it is
/// repeated each second, for 30 s as in etcd: the name of a new pod appears some time after its start.
template <typename Check>
auto when_names_resolve(base::Logger& logger, const Check& check) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (true) {
    std::string unresolved;
    auto result = check(config::Resolver([&](const std::string& host) {
      auto address = config::address_of(host);
      if (!address) unresolved = host;
      return address;
    }));
    if (result || unresolved.empty() || std::chrono::steady_clock::now() >= deadline) return result;
    logger.warn("failed to resolve URL Host", {{"host", unresolved}, {"retry-interval", "1s"}});
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace etcdpp::server
