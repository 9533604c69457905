#pragma once

#include <vector>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::proxy {

/// Turns the fragments that a member sends to one watcher into responses that end with a whole revision. A watcher can
/// continue only at the beginning of a revision. Pure. Limit: it holds the events of one revision.
class WholeRevisions {
 public:
  /// Puts the held events before those of `response`. If that is a fragment, its last revision is held in turn, so that
  /// it may have no events left.
  void regroup(etcdserverpb::WatchResponse& response);

 private:
  std::vector<mvccpb::Event> held_;
};

}  // namespace etcdpp::proxy
