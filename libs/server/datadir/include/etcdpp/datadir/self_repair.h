#pragma once

#include <cstdint>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/repair/decision.h>
#include <etcdpp/repair/finding.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/record.h>

namespace etcdpp::server {

/// What the owner of a member does when its files are damaged (docs/operations/repair.md). It uses no socket.
///
///     auto member = Member::open(…);
///     if (!member) {
///       const RepairPlan plan = plan_repair(options, member.error());
///       remember_loss(options, plan);
///       … return plan.refusal, unless the action is a repair; before a refill, wait for a sound member …
///       ETCDPP_TRY(carry_out(options, plan));
///       member = Member::open(…);
///     }
struct RepairOptions {
  const config::Config& config;
  base::Env& env;
  const base::Clock& clock;
  base::Logger& logger;
  std::uint64_t wal_segment_size = wal::kSegmentSize;
};

struct RepairPlan {
  repair::Decision decision;
  repair::Finding finding;
  /// Among them are the ids, and the members that were last known.
  repair::Promises promises;
  /// For kNone, kRefuse and kNewId: the line for the operator, with the cause and the next step.
  base::Error refusal;
  /// The WAL has lost its end, on which other voters may rely.
  bool lost_entries = false;
};

/// Whether this error of a start, or of a read of the database, shows damage. The next start finds it again.
bool shows_damage(const base::Error& error);

/// Whether a member has lived in the data directory, even if its log is lost.
bool has_member(const config::Config& config, base::Env& env);

/// Decides what to do about the error with which bootstrap() has failed. It changes nothing.
RepairPlan plan_repair(const RepairOptions& options, const base::Error& refused);
/// The same for what a running member has found.
RepairPlan plan_repair(const RepairOptions& options, const repair::Finding& finding);

/// Fences the WAL if the plan has found lost entries. Call it before waiting or refusing: the evidence may be on the
/// other disk, or in records that etcd ignores. A failure is logged.
void remember_loss(const RepairOptions& options, const RepairPlan& plan);

/// Writes the report, and records the repair in the promises. From then on, bootstrap() does the rest, also after a
/// crash. For kNewId, it sets all files aside at once.
base::Result<> carry_out(const RepairOptions& options, const RepairPlan& plan);

}  // namespace etcdpp::server
