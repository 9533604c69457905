#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "upstream_stream.h"

namespace etcdpp::proxy {

/// gRPC's max message size. With a lower limit, one large response would fail a watcher on every retry.
inline constexpr std::size_t kMaxWatchResponseBytes = 0x7fffffff;

/// The upstream streams of the proxy. Each lives as long as a client uses it.
class SharedWatches {
 public:
  SharedWatches(net::IoThread& thread, const KeyNamespace& keys, const Options& options,
                UpstreamStreamContext::Open open);

  /// `authority` is what authority_of() returns. A client with a token gets a private upstream stream.
  std::shared_ptr<UpstreamStream> upstream_stream_for(const net::HttpHeaders& authority);
  SharingStats stats() const { return context_.stats; }

 private:
  UpstreamStreamContext context_;
  std::map<net::HttpHeaders, std::weak_ptr<UpstreamStream>> upstream_streams_;
};

}  // namespace etcdpp::proxy
