#pragma once

#include <stop_token>
#include <string_view>
#include <thread>

#include <etcdpp/audit/log.h>
#include <etcdpp/base/executor.h>
#include <etcdpp/datadir/root_request.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/storage.h>

#include "root_plan.h"
#include "root_request_watch.h"

namespace etcdpp::server {

/// Serves `etcdppctl auth reset-root`: it takes the requests from the data directory (datadir/root_request.h), and
/// proposes the steps of their RootPlan one after the other. Each step gets a line in the audit log.
///
/// Threads: it has one of its own, because a directory may hang. Create it when the member's loops run, and destroy it
/// before they stop. Answers of the cluster arrive in `home`.
class RootReset {
 public:
  /// `audit_log` may be null.
  RootReset(const Basics& basics, const Cluster& cluster, const Storage& storage, base::Executor& home,
            audit::Log* audit_log, unsigned bcrypt_cost, RootRequestWatch& watch);

 private:
  void run(const std::stop_token& stop);
  RootAnswer serve(std::string_view hash, const std::stop_token& stop);
  void note(const RootPlan& plan, const RootPlan::Step& step, const base::Result<>& outcome) const;

  const Basics basics_;
  const Cluster cluster_;
  const Storage storage_;
  base::Executor& home_;
  audit::Log* const audit_log_;
  const unsigned bcrypt_cost_;
  RootRequestWatch& watch_;
  std::jthread thread_;  // last, so that it ends first
};

}  // namespace etcdpp::server
