#pragma once

#include <vector>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::proxy {

/// Turns the fragments that a member sends to one watcher into responses that end with a whole revision. A watcher can
/// continue only at the beginning of a revision. Pure. Limit: it holds the events of one revision.
class WholeRevisions {
 public:
  /// Prepends the buffered events to `response`. If `response` is a fragment, the events of its last revision move into
  /// the buffer, which may leave it empty.
  void regroup(etcdserverpb::WatchResponse& response);

 private:
  std::vector<mvccpb::Event> held_;
};

}  // namespace etcdpp::proxy
