#include "shared_watches.h"

#include <algorithm>
#include <utility>

namespace etcdpp::proxy {

SharedWatches::SharedWatches(net::IoThread& thread, const KeyNamespace& keys, const Options& options,
                             TrunkContext::Open open)
    : context_{.thread = thread,
               .keys = keys,
               .max_request_bytes = options.max_send_bytes,
               // A member adds 512 KiB to its --max-request-bytes. Clients ask for fragments because of their own
               // limit, so these never grow beyond a member's default.
               .fragment_bytes = std::min(options.max_send_bytes, Options().max_send_bytes) + 512 * 1024,
               .asks_for_fragments = options.client.max_receive_message < kLargestWatchResponse,
               .open = std::move(open)} {}

std::shared_ptr<Trunk> SharedWatches::trunk_for(const net::HttpHeaders& authority) {
  if (std::ranges::any_of(authority, [](const auto& header) { return header.first != "hasleader"; })) {
    return std::make_shared<Trunk>(context_, authority, Trunk::Kind::kPrivate);
  }
  const auto place = trunks_.try_emplace(authority).first;
  if (auto trunk = place->second.lock()) return trunk;
  std::shared_ptr<Trunk> trunk(new Trunk(context_, authority, Trunk::Kind::kShared),
                               [this, place](const Trunk* unused) {
                                 trunks_.erase(place);
                                 delete unused;
                               });
  place->second = trunk;
  return trunk;
}

}  // namespace etcdpp::proxy
