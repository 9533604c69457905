#pragma once

#include <functional>
#include <utility>

#include <etcdpp/base/executor.h>
#include <etcdpp/member/loops/peers.h>
#include <etcdpp/member/loops/task_loop.h>
#include <etcdpp/member/tasks/primary_lessor.h>
#include <etcdpp/state/shared_lessor.h>

namespace etcdpp::server {

/// Who answers for leases without the log: this member's lessor, the leader's part of it, and other members. All of it is
/// for tasks of the task loop.
///
///     lessors.post([lessors, id, arrived, done = …]() mutable { lessors.primary().renew(id, arrived, std::move(done)); });
///
/// Threads: post() from any thread, everything else from tasks. Ownership: this only refers to parts of the member, which
/// must outlive whoever has a copy.
class Lessors {
 public:
  struct Parts {
    TaskLoop& tasks;
    PrimaryLessor& primary;
    SharedLessor& lessor;
    Peers& peers;
  };
  explicit Lessors(const Parts& parts) : parts_(parts) {}

  /// Runs a task in the task loop. A task that continues in another one posts that to tasks() itself.
  void post(base::Task task) const { parts_.tasks.post(std::move(task)); }

  TaskLoop& tasks() const { return parts_.tasks; }
  PrimaryLessor& primary() const { return parts_.primary; }
  /// The leases of this member. Its calls lock, so any thread can make them.
  SharedLessor& lessor() const { return parts_.lessor; }
  /// The other members, of which the leader knows how long a lease still lives.
  Peers& peers() const { return parts_.peers; }

 private:
  Parts parts_;
};

}  // namespace etcdpp::server
