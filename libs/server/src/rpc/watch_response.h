#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/mvcc/watch_hub.h>
#include <etcdpp/net/shared_piece.h>

#include "block_pool.h"

namespace etcdpp::server {

/// An encoded WatchResponse, in the form for net::GrpcCall::send_message(). Large events are not copied. All watchers
/// that get such an event share its bytes with the event log.
struct WatchMessage {
  std::string head;
  std::vector<net::SharedPiece> tail;

  std::size_t size() const;
};

/// Encodes a delivery as one WatchResponse. `header` is field 1 of the response (Service::append_header). It is the
/// same for all watchers of a stream with events in a revision. The events were encoded once for all watchers.
/// With a `pool`, all events go into blocks that other responses can share.
WatchMessage encode_watch_response(const mvcc::WatchDelivery& delivery, std::string_view header, BlockPool* pool = nullptr);

/// The same as several fragments, if the whole response would reach `fragment_limit`. Only for clients that accept
/// fragments.
void encode_watch_fragments(const mvcc::WatchDelivery& delivery, std::string_view header, std::size_t fragment_limit,
                            const std::function<void(WatchMessage)>& send, BlockPool* pool = nullptr);

}  // namespace etcdpp::server
