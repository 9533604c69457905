#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::client {

/// Remembers what a watch stream needs to continue with another member: the request of each watcher, and the first
/// revision that has not been passed on. Pure. The owner of the stream protects it from other threads.
class WatchBook {
 public:
  /// Numbers the watcher and returns the request that creates it.
  etcdserverpb::WatchCreateRequest add(etcdserverpb::WatchCreateRequest request);

  bool empty() const { return watchers_.empty(); }

  /// The requests that create all watchers again, in their original order. Each one continues after the last event that
  /// was passed on. Incomplete fragments are dropped, because they are sent again.
  std::vector<etcdserverpb::WatchCreateRequest> resume();

  /// Takes a response as it came and returns it as it is handed out: nothing for a repeated `created` and for a
  /// fragment that is not the last.
  std::optional<etcdserverpb::WatchResponse> receive(etcdserverpb::WatchResponse response);

 private:
  struct Watcher {
    etcdserverpb::WatchCreateRequest request;
    std::int64_t next_revision = 0;  // 0: not known yet, the watcher starts at whatever is current
    bool created = false;
    bool answered = false;  // on the present stream
    std::optional<etcdserverpb::WatchResponse> fragments;
  };

  std::map<std::int64_t, Watcher> watchers_;
  std::int64_t last_id_ = 0;
};

}  // namespace etcdpp::client
