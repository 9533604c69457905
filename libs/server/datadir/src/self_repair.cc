#include <etcdpp/datadir/self_repair.h>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/examine.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/repair/set_aside.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/wal.h>

#include "directory_lock.h"
#include "repair_advice.h"

namespace etcdpp::server {

namespace {

using repair::Action;
using Kind = repair::Finding::Kind;

bool is_wal_error(const base::Error& error) {
  return error.code.category() == make_error_code(wal::Errc::kBadRecord).category();
}

/// An I/O error of a start may also come from a write, or from another file.
bool has_unreadable_database(const RepairOptions& o) {
  const auto file = o.env.open(backend::database_path(o.config.effective_data_dir()), base::OpenMode::kReadOnly);
  if (!file) return false;
  base::Bytes piece(std::size_t{1} << 20, '\0');
  for (std::uint64_t offset = 0;; offset += piece.size()) {
    const auto read = (*file)->read_at(offset, piece.data(), piece.size());
    if (!read) return base::is_corrupt_or_unreadable(read.error());
    if (*read < piece.size()) return false;
  }
}

std::optional<Kind> kind_of(const RepairOptions& o, const base::Error& error) {
  if (shows_damage(error)) return Kind::kDatabase;
  if (is_wal_error(error) && base::storage_fault(error) != base::StorageFault::kNone) return Kind::kLogRefused;
  if (error.code == repair::Errc::kLogBehindPromises) return Kind::kLogRefused;
  if (error.code == repair::Errc::kFloorLost || error.code == raft::Errc::kLostEntries) return Kind::kRolledBack;
  if (base::is_corrupt_or_unreadable(error)) return has_unreadable_database(o) ? Kind::kDatabase : Kind::kUnclear;
  if (error.code == Errc::kBadDataDirectory || error.code == wal::Errc::kSnapshotNotFound) return Kind::kUnclear;
  return std::nullopt;
}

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

RepairPlan plan_for(const RepairOptions& o, const repair::Finding& finding, const base::Error& cause) {
  RepairPlan plan{.decision = {}, .finding = finding, .promises = {}, .refusal = cause};
  const auto found = repair::examine(o.env, setting_of(o), finding.kind);
  if (!found) {
    plan.decision.action = Action::kRefuse;
    plan.refusal.context += ". Nothing is repaired, because of this error: " + found.error().message();
    return plan;
  }
  plan.promises = found->promises;
  // The next start continues the repair that has failed.
  if (plan.promises.underway && finding.kind == Kind::kUnclear) return plan;
  plan.decision = repair::decide(found->facts);
  const repair::Reason reason = plan.decision.reason;
  const repair::Facts& facts = found->facts;
  // A read error proves no loss, and neither does a wrong --wal-dir.
  const bool ends_early = cause.code == wal::Errc::kLogEndsEarly || cause.code == repair::Errc::kLogBehindPromises;
  plan.lost_entries =
      ends_early && !facts.end_of_log && facts.has_other_voters && facts.obstacle == repair::Reason::kNone;
  // The refusals of a takeover say more than a repair could.
  const bool has_advice = reason == repair::Reason::kForeignFiles && finding.kind == Kind::kUnclear;
  if (plan.decision.action != Action::kNone && !has_advice)
    plan.refusal.context += ". " + repair_advice(o.config, o.env, reason, *found);
  return plan;
}

repair::Method method_of(Action action) {
  return action == Action::kReplay       ? repair::Method::kReplay
         : action == Action::kRewriteLog ? repair::Method::kRewriteLog
                                         : repair::Method::kRefill;
}

}  // namespace

bool shows_damage(const base::Error& error) {
  // An errno does not tell which file it is about.
  return base::storage_fault(error) == base::StorageFault::kCorrupt && !base::is_system_error(error) &&
         !is_wal_error(error);
}

bool has_member(const config::Config& config, base::Env& env) {
  if (wal::exists(env, config.effective_wal_dir())) return true;
  const auto promises = repair::read_promises(env, config.effective_data_dir());
  return !promises || promises->has_value();
}

RepairPlan plan_repair(const RepairOptions& options, const base::Error& refused) {
  const std::optional<Kind> kind = kind_of(options, refused);
  if (!kind) return {.decision = {}, .finding = {}, .promises = {}, .refusal = refused};
  // What follows these words is advice for an operator, which a repair makes needless.
  std::string what = refused.message();
  for (const char* advice :
       {"; to see what is there", ". If the log is elsewhere", "; restore the ", ". Put this file"})
    what = what.substr(0, what.find(advice));
  return plan_for(options, {*kind, std::move(what)}, refused);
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
