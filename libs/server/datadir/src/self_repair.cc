#include <etcdpp/datadir/self_repair.h>

#include <algorithm>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/examine.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/repair/set_aside.h>
#include <etcdpp/repair/start_checks.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include "directory_lock.h"
#include "repair_advice.h"

namespace etcdpp::server {

namespace {

using repair::Action;
using Kind = repair::Finding::Kind;

repair::Setting setting_of(const RepairOptions& o) {
  const config::Config& config = o.config;
  const auto members = config.members();
  return {.data_dir = config.effective_data_dir(),
          .wal_dir = config.wal_dir,
          .mode = config.self_repair == "off"       ? repair::Mode::kOff
                  : config.self_repair == "replace" ? repair::Mode::kReplace
                                                    : repair::Mode::kRefill,
          .interval = config.self_repair_interval,
          .now_milliseconds = o.clock.wall_milliseconds(),
          .forced = config.force_new_cluster || config.force_truncate_wal,
          .names_others = members && members->size() > 1,
          .segment_size_bytes = o.wal_segment_size};
}

bool has_lost_entries(const RepairOptions& o, const repair::Facts& facts, Kind finding, const base::Error& cause) {
  // A wrong --wal-dir proves no loss, and neither does a read error.
  if (facts.obstacle != repair::Reason::kNone || !facts.has_other_voters || facts.end_of_log) return false;
  if (is_truncated_wal(cause)) return true;
  // Without any WAL, etcd would start as a new member with the old id.
  const auto names = o.env.list(o.config.effective_wal_dir());
  const bool wal_is_missing = names ? std::ranges::none_of(*names, wal::has_segment_suffix)
                                    : base::storage_fault(names.error()) == base::StorageFault::kMissing;
  return wal_is_missing && (facts.highest_term || finding == Kind::kRolledBack);
}

RepairPlan plan_for(const RepairOptions& o, const repair::Finding& finding, const base::Error& cause) {
  RepairPlan plan{.decision = {}, .finding = finding, .promises = {}, .refusal = cause};
  auto found = repair::examine(o.env, setting_of(o), finding.kind);
  if (!found) {
    plan.decision.action = Action::kRefuse;
    plan.refusal.context += ". Nothing is repaired, because of this error: " + found.error().cause();
    if (!found.error().next_step.empty()) plan.refusal.next_step = found.error().next_step;
    return plan;
  }
  plan.promises = found->promises;
  const auto is_own_vote = [&plan](const wal::MemberRecord& member) {
    return member.id == plan.promises.member_id && !member.is_learner;
  };
  found->facts.shadow = o.config.shadow && std::ranges::none_of(plan.promises.members, is_own_vote);
  // The next start continues the repair that has failed.
  if (plan.promises.underway && finding.kind == Kind::kUnclear) return plan;
  plan.decision = repair::decide(found->facts);
  const repair::Reason reason = plan.decision.reason;
  plan.lost_entries = has_lost_entries(o, found->facts, finding.kind, cause);
  // The refusals of a takeover say more than a repair could.
  const bool has_advice = reason == repair::Reason::kForeignFiles && finding.kind == Kind::kUnclear;
  if (plan.decision.action != Action::kNone && !has_advice)
    plan.refusal.next_step = repair_advice(o.config, o.env, reason, *found, cause);
  return plan;
}

repair::Method method_of(Action action) {
  return action == Action::kReplay       ? repair::Method::kReplay
         : action == Action::kRewriteLog ? repair::Method::kRewriteLog
                                         : repair::Method::kRefill;
}

}  // namespace

bool shows_damage(const base::Error& error) {
  return repair::is_database_corruption(error);
}

bool has_member(const config::Config& config, base::Env& env) {
  if (wal::exists(env, config.effective_wal_dir())) return true;
  const auto promises = repair::read_promises(env, config.effective_data_dir());
  return !promises || promises->has_value();
}

RepairPlan plan_repair(const RepairOptions& options, const base::Error& refused) {
  const repair::StartChecks checks(options.env, options.config.effective_data_dir(), options.config.wal_dir);
  const std::optional<Kind> kind = refused.code == Errc::kBadDataDirectory ? Kind::kUnclear : checks.classify(refused);
  if (!kind) return {.decision = {}, .finding = {}, .promises = {}, .refusal = refused};
  return plan_for(options, {*kind, refused.cause()}, refused);
}

RepairPlan plan_repair(const RepairOptions& options, const repair::Finding& finding) {
  return plan_for(options, finding, base::Error(repair::Errc::kNotRepaired, finding.what));
}

void remember_loss(const RepairOptions& options, const RepairPlan& plan) {
  if (!plan.lost_entries) return;
  const repair::KnownLoss loss(options.env, options.config.effective_data_dir(), options.config.wal_dir);
  if (const auto fenced = loss.fence(); !fenced)
    options.logger.error("failed to mark the WAL as incomplete; do not start another program on it",
                         {{"error", fenced.error().message()}});
}

base::Result<> carry_out(const RepairOptions& options, const RepairPlan& plan) {
  const std::string data_dir = options.config.effective_data_dir();
  ETCDPP_ASSIGN(const auto lock, lock_directory(options.env, data_dir));
  const Action action = plan.decision.action;
  ETCDPP_ASSERT(action != Action::kNone && action != Action::kRefuse, "only a repair is carried out");
  const repair::Method method = method_of(action);
  const std::int64_t now = options.clock.wall_milliseconds();
  repair::Promises promises = plan.promises;
  if (action == Action::kRefill) promises.floor = plan.decision.floor;
  const repair::Report report{.kind = action == Action::kNewId ? "new-id" : std::string(to_string(method)),
                              .time = base::rfc3339(now),
                              .member_id = promises.member_id,
                              .cluster_id = promises.cluster_id,
                              .finding = plan.finding.what,
                              .term = promises.floor ? promises.floor->term : promises.term,
                              .floor = promises.floor};
  ETCDPP_ASSIGN(const std::string name, repair::begin_report(options.env, data_dir, report));
  const repair::SetAside aside(options.env, data_dir, options.config.wal_dir, name);
  options.logger.warn("this member repairs itself, and keeps its old files",
                      {{"repair", report.kind}, {"finding", report.finding}, {"kept-in", aside.path()}});
  if (action == Action::kNewId) return aside.everything();

  promises.underway = {method, name};
  promises.wal_dir = options.config.wal_dir;
  promises.tally(method) = {promises.tally(method).count + 1, now};
  ETCDPP_ASSIGN(const auto file, repair::PromiseFile::open(options.env, data_dir));
  ETCDPP_FAILPOINT("repairBeforeRecord");
  return file->write(std::move(promises));
}

}  // namespace etcdpp::server
