#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/revision_events.h>

namespace etcdpp::mvcc {

/// Unique only within one stream.
using WatchId = std::int64_t;

/// The id in responses that concern no single watcher.
inline constexpr WatchId kNoWatchId = -1;

/// An event of a response. Many watchers share its bytes. A sink may keep the two SharedBytes instead of copying the
/// bytes.
struct WatchEvent {
  base::BytesView encoded;  ///< mvccpb.Event without prev_kv
  base::BytesView prev_kv;  ///< the encoded mvccpb.KeyValue for prev_kv; empty if there is none
  const base::SharedBytes* encoded_owner = nullptr;
  const base::SharedBytes* prev_kv_owner = nullptr;
  const RevisionEvents* owner = nullptr;  ///< Deprecated: use encoded_owner. A copy of it keeps `encoded` valid.
};

/// The contents of one WatchResponse, or of several fragments of one. Everything is valid only during the call.
struct WatchDelivery {
  WatchId watch_id = 0;
  std::int64_t revision = 0;  ///< for the header; as in etcd, 0 if a compaction canceled the watcher
  bool created = false;
  bool canceled = false;
  std::int64_t compact_revision = 0;
  std::string_view cancel_reason = {};
  /// The client accepts fragments: divide the response with fragment_ends().
  bool fragment = false;
  std::span<const WatchEvent> events = {};
};

/// A response with so many events that the hub collects them over several steps. Other responses may overtake it. If
/// the draft is destroyed before send(), the client gets nothing of it. Its functions must not call the hub.
class WatchDraft {
 public:
  virtual ~WatchDraft() = default;
  /// The event is valid only during the call.
  virtual void add(const WatchEvent& event) = 0;
  /// Sends the response. `head` has everything but the events.
  virtual void send(const WatchDelivery& head) = 0;
};

/// Receives the responses for one gRPC watch stream. The rpc layer implements it.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  /// How many bytes of events the sink can take now. It is 0 if too much data waits for the client; the stream's
  /// watchers then fall behind. When there is room again, the owner of the sink calls WatchHub::on_room().
  virtual std::size_t room() const = 0;
  bool has_room() const { return room() != 0; }
  /// Takes the next response. A revision is never divided, so the events of the last one may not fit into room().
  /// Responses to requests of the client are sent even without room. The function must not call the hub.
  virtual void send(const WatchDelivery& delivery) = 0;
  /// Begins a long response. A sink that returns null gets the whole response through send(), in one long step.
  virtual std::unique_ptr<WatchDraft> draft() { return nullptr; }
  /// The next event of a watcher cannot be read. From now on the sink must have no room and drop all responses, because
  /// the client would miss that event. It then ends the stream, without calling the hub from here. This is called only
  /// if the WatchStore reports errors.
  virtual void fail(const base::Error& /*error*/) {}
};

/// Computes where to divide a response for a client that accepts fragments. Returns the position after the last event
/// of each fragment; the last position is the number of events. `event_bytes` are the sizes of the events as elements
/// of the response, with tag and length. `fixed_bytes` is the size of the rest without the fragment flag. `limit` is
/// max-request-bytes + 512 KiB.
std::vector<std::size_t> fragment_ends(std::span<const std::size_t> event_bytes, std::size_t fixed_bytes,
                                       std::size_t limit);

}  // namespace etcdpp::mvcc
