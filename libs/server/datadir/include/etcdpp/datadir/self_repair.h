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

/// How the server plans and begins the repair of damaged files (docs/operations/repair.md). It uses no socket.
///
///     auto member = Member::open(…);
///     if (!member) {
///       const RepairPlan plan = plan_repair(options, member.error());
///       remember_loss(options, plan);
///       … return plan.refusal, unless the action is a repair; before a refill, wait for a healthy peer …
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
  /// The member's ids, term and vote, and the last known membership.
  repair::Promises promises;
  /// For kNone, kRefuse and kNewId: the error for the operator, with the cause and the next step.
  base::Error refusal;
  /// The WAL has lost entries that the member may have acknowledged to other voters.
  bool lost_entries = false;
};

/// Whether this error of a start, or of a read of the database, shows damage. The next start finds it again.
bool shows_damage(const base::Error& error);

/// Whether a member has ever run on the data directory, even if its WAL is lost.
bool has_member(const config::Config& config, base::Env& env);

/// Decides what to do about the error with which bootstrap() has failed. It changes nothing.
RepairPlan plan_repair(const RepairOptions& options, const base::Error& refused);
/// Decides what to do about a problem that a running member has found. It changes nothing.
RepairPlan plan_repair(const RepairOptions& options, const repair::Finding& finding);

/// Marks the WAL as incomplete (repair/known_loss.h) if the plan has found lost entries. Call it before waiting or
/// refusing, because the evidence may be on another disk, or in files that etcd ignores. A failure is logged.
void remember_loss(const RepairOptions& options, const RepairPlan& plan);

/// Writes `report.json`, and records the repair in the promises file. Then bootstrap() does the rest, also after a
/// crash. For kNewId, it moves all files to `member/damaged-<time>` at once.
base::Result<> carry_out(const RepairOptions& options, const RepairPlan& plan);

}  // namespace etcdpp::server
