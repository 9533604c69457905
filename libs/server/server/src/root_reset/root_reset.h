#pragma once

#include <atomic>
#include <string_view>

#include <etcdpp/audit/log.h>
#include <etcdpp/base/executor.h>
#include <etcdpp/datadir/root_request.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/member/ports/storage.h>

#include "root_plan.h"

namespace etcdpp::server {

/// Serves `etcdppctl auth reset-root`: it takes the requests from the data directory (datadir/root_request.h), and
/// proposes the steps of their RootPlan one after the other. Each step gets a line in the audit log.
///
/// Threads: any. Each request gets a thread, because a directory may hang. Answers of the cluster arrive in `home`.
class RootReset {
 public:
  /// `audit_log` may be null.
  RootReset(const Basics& basics, const Cluster& cluster, const Storage& storage, base::Executor& home,
            audit::Log* audit_log, unsigned bcrypt_cost);

  /// Begins to serve a request if there is one. Call it every second while the member's loops run.
  void check();
  /// Call it before the loops stop.
  void stop() { thread_.join(); }

 private:
  void take_request();
  RootAnswer serve(std::string_view hash);
  void note(const RootPlan& plan, const RootPlan::Step& step, const base::Result<>& outcome) const;

  const Basics basics_;
  const Cluster cluster_;
  const Storage storage_;
  base::Executor& home_;
  audit::Log* const audit_log_;
  const unsigned bcrypt_cost_;
  const base::Result<RootRequests> requests_;
  std::atomic<bool> busy_{false};
  LowPriorityThreads thread_{"reset-root"};
};

}  // namespace etcdpp::server
