#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "trunk.h"

namespace etcdpp::proxy {

/// The limit of gRPC. No lower one holds for a member's Watch stream, where it would end watchers for good.
inline constexpr std::size_t kLargestWatchResponse = 0x7fffffff;

/// The trunks of the proxy. Each lives as long as a client uses it.
class SharedWatches {
 public:
  SharedWatches(net::IoThread& thread, const KeyNamespace& keys, const Options& options, TrunkContext::Open open);

  /// `authority` is what authority_of() returns. A client with a token gets a private trunk.
  std::shared_ptr<Trunk> trunk_for(const net::HttpHeaders& authority);
  SharingStats stats() const { return context_.stats; }

 private:
  TrunkContext context_;
  std::map<net::HttpHeaders, std::weak_ptr<Trunk>> trunks_;
};

}  // namespace etcdpp::proxy
