#include "pending_repair.h"

#include <sys/stat.h>

#include <atomic>
#include <utility>

#include <etcdpp/base/storage_fault.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/member/member.h>

#include "health_request.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kCommitPollInterval = std::chrono::milliseconds(20);
/// Planning reads the whole WAL, so a plan is reused for this long, plus a multiple of the time it took.
constexpr base::Duration kPlanLifetime = std::chrono::seconds(10);
constexpr int kPlanLifetimePerWork = 20;
constexpr base::Duration kConfirmationLifetime = std::chrono::seconds(3);
/// A new database preallocates a reserve for a full disk.
constexpr std::uint64_t kNewDatabaseMarginBytes = 16U << 20;

bool on_different_file_systems(const std::string& a, const std::string& b) {
  struct stat first{};
  struct stat second{};
  return ::stat(a.c_str(), &first) == 0 && ::stat(b.c_str(), &second) == 0 && first.st_dev != second.st_dev;
}

}  // namespace

RepairMonitor::PendingRepair::PendingRepair(RepairMonitor& monitor)
    : monitor_(monitor),
      member_(monitor.ports_.member),
      questions_(member_.clock(), monitor.ports_.tls, config::peer_source_address(member_.config())) {}

RepairMonitor::PendingRepair::Outcome RepairMonitor::PendingRepair::step(const repair::Finding& finding) {
  if (member_.state().disk.load().files_deleted) {
    monitor_.claims_turn_ = false;
    monitor_.set_needs_donor(true);
    log_wait(finding, "its files were deleted, so a restart would lose its data");
    return Outcome::kWait;
  }
  if (planned_for_ != finding.kind || member_.clock().now() >= plan_expires_) {
    // Once the database has an entry after the damage, a new WAL can continue from it.
    if (finding.kind == Kind::kLog) commit_entry();
    if (!plan(finding)) return Outcome::kImpossible;
  }
  if (!action_) {
    monitor_.claims_turn_ = false;
    return Outcome::kWait;
  }
  // Nobody depends on a shadow, so it can stop at any time.
  const RepairTurn turn = member_.state().shadow ? RepairTurn{.claim = true} : decide_turn(poll());
  monitor_.claims_turn_ = turn.claim;
  verify_donors_ = turn.verify_donors;
  if (!turn.obstacle.empty()) {
    log_wait(finding, turn.obstacle);
    return Outcome::kWait;
  }
  return confirmed_ ? Outcome::kRestart : confirm(finding);
}

bool RepairMonitor::PendingRepair::plan(const repair::Finding& finding) {
  base::Logger& logger = member_.basics().logger;
  const base::Instant began = member_.clock().now();
  const RepairPlan planned = plan_repair({member_.config(), monitor_.ports_.env, member_.clock(), logger}, finding);
  plan_expires_ = began + kPlanLifetime + kPlanLifetimePerWork * (member_.clock().now() - began);
  planned_for_ = finding.kind;
  recent_index_ = member_.state().applied;
  confirmed_ = false;
  action_.reset();

  const repair::Decision& decision = planned.decision;
  if (finding.kind != Kind::kLog) monitor_.set_needs_donor(decision.action != repair::Action::kReplay);
  if (decision.action == repair::Action::kNone) {
    monitor_.withdraw(finding.kind);
  } else if (decision.action != repair::Action::kRefuse || decision.reason == repair::Reason::kTooOften ||
             decision.reason == repair::Reason::kShadow) {
    // A member that could not come back is more useful running, unless it is a shadow or its disk keeps corrupting
    // data.
    action_ = decision.action;
  } else if (decision.reason == repair::Reason::kNoRoom) {
    log_wait(finding, "there is not enough free disk space for new files beside the old ones");
  } else {
    logger.error("this member cannot repair itself, and keeps running", {{"error", planned.refusal.details()}});
    return false;
  }
  return true;
}

RepairMonitor::PendingRepair::Outcome RepairMonitor::PendingRepair::confirm(const repair::Finding& finding) {
  const base::Instant began = member_.clock().now();
  const auto postpone = [&](const std::string& reason) {
    log_wait(finding, reason);
    action_.reset();
    return Outcome::kWait;
  };
  // A new WAL is built from the database, so the database matters for both kinds of damage.
  if (finding.kind != Kind::kRequested) {
    const base::Result<> verified =
        finding.kind == Kind::kDatabase ? monitor_.verify_suspect_database() : monitor_.verify_database();
    if (verified) monitor_.withdraw(Kind::kDatabase);
    if (monitor_.has(Kind::kDatabase) != (finding.kind == Kind::kDatabase)) return Outcome::kWait;
    if (!verified && (finding.kind == Kind::kLog || !base::is_corrupt_or_unreadable(verified.error())))
      return postpone("its database cannot be verified: " + verified.error().message());
  }
  // This proves that the local membership is current, and that the peers which apply the entry can write.
  if (!member_.state().refilling && !member_.state().shadow && !commit_entry())
    return postpone("the cluster does not commit entries");
  if (!plan(finding)) return Outcome::kImpossible;
  confirmed_ = true;
  // If this took long, the donors need about as long to verify their databases again.
  plan_expires_ = began + kConfirmationLifetime + 3 * (member_.clock().now() - began);
  return Outcome::kWait;
}

bool RepairMonitor::PendingRepair::commit_entry() {
  enum class Progress { kPending, kFailed, kDone };
  const auto progress = std::make_shared<std::atomic<Progress>>(Progress::kPending);
  // An empty alarm request only lists the alarms.
  member_.proposer().propose_own(
      0, RequestField::kAlarm, {},
      [&member = member_, progress](const base::Result<ResponseMessage>& applied) {
        const Progress result = applied ? Progress::kDone : Progress::kFailed;
        member.storage().commit([progress, result](const auto&) { *progress = result; });
      },
      member_.tasks());
  const base::Instant deadline = member_.clock().now() + 2 * member_.config().request_timeout();
  while (progress->load() == Progress::kPending && member_.clock().now() < deadline)
    if (!monitor_.threads_.sleep(kCommitPollInterval)) break;
  return progress->load() == Progress::kDone;
}

RepairSituation RepairMonitor::PendingRepair::poll() {
  const MemberState& state = member_.state();
  base::Env& env = monitor_.ports_.env;
  const std::string database_dir = member_.config().paths().own_dir(), wal_dir = member_.config().effective_wal_dir();
  RepairSituation situation{.self = state.member_id,
                            .is_voter = !state.learner,
                            .is_refilling = state.refilling,
                            .action = *action_,
                            .claimed_turn = monitor_.claims_turn_,
                            .recent_index = recent_index_,
                            .database_bytes = database_copy_bytes(member_) + kNewDatabaseMarginBytes,
                            .wal_bytes = 2 * wal::kSegmentSize,  // the next segment is preallocated
                            .free_bytes = env.free_space(database_dir).value_or(0)};
  if (on_different_file_systems(database_dir, wal_dir)) situation.free_wal_bytes = env.free_space(wal_dir).value_or(0);
  const auto facts = member_.facts();
  for (const auto& [id, peer] : facts->membership.members())
    if (id != state.member_id && !peer.is_learner)
      situation.other_voters[id] = ask_health(questions_, peer.peer_urls, state.cluster_id, verify_donors_);
  return situation;
}

void RepairMonitor::PendingRepair::log_wait(const repair::Finding& finding, const std::string& reason) {
  if (std::exchange(logged_reason_, reason) == reason) return;
  member_.basics().logger.error("this member needs a repair, and keeps running until the repair is safe",
                                {{"finding", finding.what}, {"reason", reason}});
}

}  // namespace etcdpp::server
