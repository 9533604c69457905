#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <etcdpp/net/status.h>

#include <etcdserverpb/rpc.pb.h>

#include "event_batch.h"

namespace etcdpp::proxy {

struct Feed;
class Subscriber;

/// A watcher of a client. Its Subscriber owns it.
struct Watcher {
  Subscriber& subscriber;
  /// Its WatchCreateRequest without start revision, id, fragment and progress_notify. Watchers with the same subject
  /// get the same events.
  std::string subject;
  std::int64_t start_revision = 0;  ///< as the client has asked
  bool fragment = false;
  bool progress_notify = false;
  std::int64_t id = 0;
  /// Whether the member has accepted it.
  bool created = false;
  /// It must get no event before this revision, and has missed none.
  std::int64_t next_revision = 0;
  /// Null while it is detached.
  Feed* feed = nullptr;
};

/// The callbacks through which an UpstreamStream reaches a client. A callback must not call back into the
/// UpstreamStream unless its comment allows it.
class Subscriber {
 public:
  /// The member's answer to the creation. It may call UpstreamStream::remove(), and must do so if the answer is a
  /// refusal.
  virtual void on_created(Watcher& watcher, etcdserverpb::WatchResponse response) = 0;
  /// The watcher gets the events of `batch` from `first` on.
  virtual void on_events(const Watcher& watcher, const etcdserverpb::ResponseHeader& header, const EventBatch& batch,
                         std::size_t first) = 0;
  /// Passes on a notification of progress.
  virtual void on_notice(const Watcher& watcher, const etcdserverpb::WatchResponse& response) = 0;
  /// The member has ended the watcher. It must call UpstreamStream::remove().
  virtual void on_ended(Watcher& watcher, const etcdserverpb::WatchResponse& response) = 0;
  /// Whether so many bytes are queued for the client that it must not get more events now.
  virtual bool congested() const = 0;
  /// The watcher gets nothing until UpstreamStream::attach() is called.
  virtual void on_detached(Watcher& watcher) = 0;
  /// The shared stream has failed because of one client. The subscriber must go on with UpstreamStream::make_private().
  virtual void on_evicted() = 0;
  /// The member has answered a request for progress. Returns false if the upstream stream shall ask again.
  virtual bool on_progress(const etcdserverpb::ResponseHeader& header) = 0;
  /// Ends the client's call.
  virtual void fail(const net::Status& status) = 0;

 protected:
  ~Subscriber() = default;
};

}  // namespace etcdpp::proxy
