#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/net/shared_piece.h>

#include <etcdserverpb/rpc.pb.h>

#include "key_namespace.h"

namespace etcdpp::proxy {

/// The events of one WatchResponse, encoded once for all watchers that get them. Pure.
class EventBatch {
 public:
  /// Moves the events out of `response`, which must have some, and strips the namespace from their keys.
  EventBatch(etcdserverpb::WatchResponse& response, const KeyNamespace& keys);

  std::size_t size() const { return revisions_.size(); }
  std::int64_t revision(std::size_t event) const { return revisions_[event]; }
  std::int64_t last_revision() const { return revisions_.back(); }
  /// The first event that is not older than `revision`, or size().
  std::size_t first_from(std::int64_t revision) const;
  /// The end of the fragment that starts at event `first`. It is smaller than `room` bytes, or has only one event.
  std::size_t fragment_end(std::size_t first, std::size_t room) const;
  /// These events as fields of a WatchResponse.
  net::SharedPiece fields(std::size_t first, std::size_t end) const;

 private:
  base::SharedBytes bytes_;
  std::vector<std::int64_t> revisions_;
  std::vector<std::size_t> offsets_;  // of each event, and of the end
};

}  // namespace etcdpp::proxy
