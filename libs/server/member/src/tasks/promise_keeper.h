#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/member/loops/task_loop.h>
#include <etcdpp/member/loops/wal_loop.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/state/apply/apply_loop.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// Keeps those parts of the promises up to date that the log does not tell: the members and the floor. A member is
/// ready for clients when it is published and its floor is erased.
///
/// Threads: the task loop.
class PromiseKeeper {
 public:
  struct Ports {
    MemberState& member;
    WalLoop& log;
    TaskLoop& tasks;
    base::Logger& logger;
    std::function<void()> on_ready;
  };
  /// `promises` are those of the start.
  PromiseKeeper(const repair::Promises& promises, Ports ports);

  /// Call it at each tick.
  void look(const std::shared_ptr<const ClusterFacts>& facts);
  void floor_dropped();
  /// Call it when the member is published.
  void ready_if_due();

 private:
  const Ports ports_;
  bool under_floor_;
  std::vector<MemberRecord> members_;
  std::shared_ptr<const ClusterFacts> seen_;
};

}  // namespace etcdpp::server
