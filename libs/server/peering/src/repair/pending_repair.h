#pragma once

#include <optional>
#include <string>

#include <etcdpp/peering/repair_monitor.h>
#include <etcdpp/peering/repair_rules.h>

#include "client/questions.h"

namespace etcdpp::server {

/// A repair that waits for its turn. It gathers the facts for decide_turn(). When the turn comes, it examines the files
/// again, commits an entry that the peers must apply, and polls them once more.
///
/// Threads: one background thread of the monitor.
class RepairMonitor::PendingRepair {
 public:
  explicit PendingRepair(RepairMonitor& monitor);

  enum class Outcome { kWait, kRestart, kImpossible };
  /// Performs one round, which may take as long as reading all files.
  Outcome step(const repair::Finding& finding);

 private:
  /// Sets `action_`, or leaves it empty if there is nothing to do for now. Returns false if no repair is possible.
  bool plan(const repair::Finding& finding);
  Outcome confirm(const repair::Finding& finding);
  /// Returns whether the cluster has committed a new entry, and this member's database contains it.
  bool commit_entry();
  RepairSituation poll();
  void log_wait(const repair::Finding& finding, const std::string& reason);

  RepairMonitor& monitor_;
  Member& member_;
  Questions questions_;
  std::optional<Kind> planned_for_;
  std::optional<repair::Action> action_;
  base::Instant plan_expires_{};
  /// Whether the current plan was made by confirm().
  bool confirmed_ = false;
  raft::Index recent_index_ = 0;
  bool verify_donors_ = false;
  std::string logged_reason_;
};

}  // namespace etcdpp::server
