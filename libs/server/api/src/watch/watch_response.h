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
WatchMessage encode_watch_response(const mvcc::WatchDelivery& delivery, std::string_view header);

/// The same as several fragments, if the whole response would reach `fragment_limit`. Only for clients that accept
/// fragments.
void encode_watch_fragments(const mvcc::WatchDelivery& delivery, std::string_view header, std::size_t fragment_limit,
                            const std::function<void(WatchMessage)>& send);

/// Encodes a long response event by event, into blocks that it shares with other responses.
///
/// The contents of an event decide whether a block ends after it. So watchers whose ranges only overlap still have most
/// blocks in common ("content-defined chunking").
class PooledResponse {
 public:
  explicit PooledResponse(BlockPool& pool) : pool_(pool) {}

  void add(const mvcc::WatchEvent& event);
  /// Call this once. It produces the same messages as the functions above; `head.fragment` chooses between them.
  void finish(const mvcc::WatchDelivery& head, std::string_view header, std::size_t fragment_limit,
              const std::function<void(WatchMessage)>& send);

 private:
  void end_block();

  BlockPool& pool_;
  std::vector<base::SharedBytes> blocks_;
  std::string open_block_;
  std::vector<std::size_t> event_bytes_;
};

}  // namespace etcdpp::server
