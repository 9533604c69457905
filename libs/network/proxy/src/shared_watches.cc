#include "shared_watches.h"

#include <algorithm>
#include <utility>

namespace etcdpp::proxy {

SharedWatches::SharedWatches(net::IoThread& thread, const KeyNamespace& keys, const Options& options,
                             UpstreamStreamContext::Open open)
    : context_{.thread = thread,
               .keys = keys,
               .max_request_bytes = options.max_send_bytes,
               // A member adds 512 KiB to its --max-request-bytes. Clients ask for fragments because of their own
               // limit, so these never grow beyond a member's default.
               .fragment_bytes = std::min(options.max_send_bytes, Options().max_send_bytes) + 512 * 1024,
               .asks_for_fragments = options.client.max_receive_message < kMaxWatchResponseBytes,
               .open = std::move(open)} {}

std::shared_ptr<UpstreamStream> SharedWatches::upstream_stream_for(const net::HttpHeaders& authority) {
  if (std::ranges::any_of(authority, [](const auto& header) { return header.first != "hasleader"; })) {
    return std::make_shared<UpstreamStream>(context_, authority, UpstreamStream::Kind::kPrivate);
  }
  const auto place = upstream_streams_.try_emplace(authority).first;
  if (auto upstream_stream = place->second.lock()) return upstream_stream;
  std::shared_ptr<UpstreamStream> upstream_stream(
      new UpstreamStream(context_, authority, UpstreamStream::Kind::kShared),
      [this, place](const UpstreamStream* unused) {
        upstream_streams_.erase(place);
        delete unused;
      });
  place->second = upstream_stream;
  return upstream_stream;
}

}  // namespace etcdpp::proxy
