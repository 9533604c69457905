#include <etcdpp/peering/repair_monitor.h>

#include <fmt/format.h>

#include <atomic>
#include <utility>

#include <etcdpp/base/human_bytes.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/member/member.h>
#include <etcdpp/repair/errc.h>

#include "conditions.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kShortRest = std::chrono::milliseconds(20);
constexpr base::Duration kAskAgainAfter = std::chrono::seconds(1);
constexpr base::Duration kTellProgressEach = std::chrono::seconds(5);

}  // namespace

void RepairMonitor::add_endpoint(net::HttpServer& peer_port) {
  peer_port.handle(kConditionPath, [&state = ports_.member.state()](net::HttpExchangePtr exchange) {
    if (exchange->request().method != "GET") return exchange->respond(net::method_not_allowed());
    const std::string_view condition = state.refilling                   ? kRefillingCondition
                                       : state.damaged || state.diverged ? kDamagedCondition
                                                                         : kSoundCondition;
    exchange->respond(net::HttpResponse::text(200, std::string(condition)));
  });
}

void RepairMonitor::start() {
  const MemberState& state = ports_.member.state();
  if (!state.refilling) return;
  static_cast<void>(threads_.start([this, &state] {
    while (threads_.sleep(kTellProgressEach) && state.refilling)
      ports_.member.basics().logger.warn(
          state.has_leader() ? "this member is still refilling"
                             : "this member is still refilling, and waits for the others to elect a leader. If they "
                               "are no sound majority any more, stop all, and run `etcdppctl recover`",
          {{"received", base::human_bytes(ports_.received_bytes())}, {"applied-index", state.applied.load()}});
  }));
}

void RepairMonitor::stop() {
  threads_.join();
}

base::Result<> RepairMonitor::report(repair::Finding finding) {
  Member& member = ports_.member;
  const bool requested = finding.kind == repair::Finding::Kind::kRequested;
  const auto refuse = [](const char* why) { return base::Error(repair::Errc::kNotRepaired, why); };
  if (requested && member.facts()->membership.is_last_voter(member.state().member_id))
    return refuse("it is the only voter, so no other member could refill it");
  if (requested && member.state().refilling) return {};
  const std::lock_guard lock(mutex_);
  if (!requested) member.set_damaged(true);
  if (!requested && member.config().self_repair == "off") return refuse("it runs with --self-repair=off");
  if (!ports_.restart) return refuse("this program cannot start it again");
  member.set_damaged(true);
  requested_ = requested_ || requested;
  if (std::exchange(pursuing_, true)) return {};
  const base::Result<> started = threads_.start([this, finding = std::move(finding)] { pursue(finding); });
  if (!started) pursuing_ = requested_ = false;
  return started;
}

void RepairMonitor::withdraw_damage() {
  const std::lock_guard lock(mutex_);
  if (requested_ || !ports_.member.state().damaged) return;
  ports_.member.set_damaged(false);
  ports_.member.basics().logger.warn("a full scrub has found no damage, so this member no longer needs a repair");
}

bool RepairMonitor::end_if_withdrawn() {
  const std::lock_guard lock(mutex_);
  pursuing_ = ports_.member.state().damaged;
  return !pursuing_;
}

void RepairMonitor::pursue(const repair::Finding& finding) {
  Member& member = ports_.member;
  base::Logger& logger = member.basics().logger;
  const bool requested = finding.kind == repair::Finding::Kind::kRequested;
  if (finding.kind == repair::Finding::Kind::kLog) leave_damage_behind();
  // A member that could not come back is of more use while it runs, unless its disk keeps failing.
  const RepairPlan plan = plan_repair({member.config(), ports_.env, member.clock(), logger}, finding);
  const repair::Action action = plan.decision.action;
  if (action == repair::Action::kNone ||
      (action == repair::Action::kRefuse && plan.decision.reason != repair::Reason::kTooOften)) {
    if (action == repair::Action::kNone)
      logger.warn("the damage is no longer there, so nothing is repaired", {{"finding", finding.what}});
    else
      logger.error("this member cannot repair itself, and runs on", {{"error", plan.refusal.details()}});
    const std::lock_guard lock(mutex_);
    if (action == repair::Action::kNone || requested) member.set_damaged(false);
    pursuing_ = requested_ = false;
    return;
  }
  Questions questions(member.clock(), ports_.tls, config::peer_source_address(member.config()));
  for (std::string told;;) {
    const std::string why = objection(questions);
    if (end_if_withdrawn()) return;
    if (why.empty()) break;
    if (std::exchange(told, why) != why)
      logger.error("this member needs a repair, and runs on until the others can do without it",
                   {{"finding", finding.what}, {"reason", why}});
    if (!threads_.sleep(kAskAgainAfter)) return;
  }
  logger.warn("this member stops for a repair, and starts again", {{"finding", finding.what}});
  ports_.restart(finding);
}

void RepairMonitor::leave_damage_behind() {
  Member& member = ports_.member;
  const auto done = std::make_shared<std::atomic<bool>>(false);
  // An empty request about alarms only lists them.
  member.proposer().propose_own(
      0, RequestField::kAlarm, {},
      [&member, done](const base::Result<ResponseMessage>&) {
        member.storage().commit([done](const auto&) { *done = true; });
      },
      member.tasks());
  member.wake_core();
  const base::Instant deadline = member.clock().now() + 2 * member.config().request_timeout();
  while (!*done && member.clock().now() < deadline && threads_.sleep(kShortRest)) {
  }
}

std::string RepairMonitor::objection(Questions& questions) const {
  const MemberState& state = ports_.member.state();
  const auto facts = ports_.member.facts();
  if (facts->membership.is_last_voter(state.member_id)) return {};
  // Its membership may be an old one, and it has nothing to lose.
  if (state.refilling) return {};
  std::size_t voters = 0, sound = 0;
  for (const auto& [id, member] : facts->membership.members()) {
    if (member.is_learner) continue;
    ++voters;
    if (id == state.member_id) continue;
    const std::string_view condition = ask_condition(questions, member.peer_urls, state.cluster_id).condition;
    if (condition == kRefillingCondition) return fmt::format("member {:x} is refilling", id);
    if (condition == kSoundCondition) ++sound;
  }
  if (sound > voters / 2) return {};
  return fmt::format("only {} of the {} voters are sound and answer", sound, voters);
}

}  // namespace etcdpp::server
