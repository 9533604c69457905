#include "repairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <etcdpp/peering/repair_rules.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/repair/known_loss.h>

#include "machine.h"

namespace etcdpp::sim {

namespace {

/// Only the leader that got the lost acknowledgements notices an older directory, with its next heartbeat.
constexpr std::chrono::seconds kRollbackIsNoticedWithin{2};
constexpr std::chrono::milliseconds kBetweenRequestsForAnId{300};
constexpr std::uint64_t kTicksBetweenCopies = 25;
constexpr int kMaxRepairsInAStart = 3;

base::Error waits_for(std::string what) {
  return {std::make_error_code(std::errc::resource_unavailable_try_again), std::move(what)};
}

}  // namespace

void Repairs::strike() {
  // A rollback that nobody has noticed is beyond any repair. The member has said nothing since, so it can be undone.
  if (rolled_back() && !finding_) {
    world_.trace.line("gets its newer directory back");
    disk_.change_files([this](base::Env& env) { files_.restore_newer_directory(env); });
    rolled_back_at_.reset();
  }
  if (hooks) hooks->before_start();
  for (const Blow& blow : std::exchange(blows_, {})) {
    if (identity_ && !rolled_back()) strike(blow);
  }
}

void Repairs::strike(const Blow& blow) {
  base::Random random(blow.seed);
  std::optional<repair::Finding> finding;
  disk_.change_files([&](base::Env& env) { finding = files_.inflict(env, blow.damage, random); });
  if (!finding) return;
  world_.trace.line("DAMAGE " + finding->what);
  ++world_.repairs.damages;
  damaged_ = true;
  if (blow.damage == Damage::kOlderDirectory) {
    rolled_back_at_ = world_.agenda.now();
    finding_.reset();
  } else if (blow.damage == Damage::kEmptyDirectory && bug_ == Bug::kSameIdAfterWipe) {
    joining_ = identity_;
  } else if (blow.damage == Damage::kEmptyDirectory) {
    ask_for_new_id();
  } else if (blow.damage == Damage::kRepairCommand ||
             (blow.found && finding->kind != repair::Finding::Kind::kUnclear)) {
    finding_ = std::move(finding);
  }
  if (random.one_in(2)) interruption_.emplace(random.next());
  // The repair begins with the next disk calls.
  if (!rolled_back() && random.one_in(3)) disk_.lose_power_at_call(random.below(random.one_in(2) ? 40 : 150));
}

Repairs::Opened Repairs::open(const Open& open_member) {
  if (finding_) {
    const server::RepairPlan plan = server::plan_repair(options_, *finding_);
    // A member that was running goes on if there is nothing to repair, or no way to do so.
    const bool goes_on =
        plan.decision.action == repair::Action::kNone || plan.decision.action == repair::Action::kRefuse;
    if (!goes_on || rolled_back()) ETCDPP_TRY(follow(plan));
    finding_.reset();
  }
  if (leaving_) {
    ETCDPP_TRY(server::carry_out(options_, *leaving_));
    leaving_.reset();
  }
  if (awaits_id()) return waits_for("a new id");
  if (replacement_) joining_ = server::Joining{replacement_->request().new_id, replacement_->request().cluster_id};

  Opened opened = open_member(joining_);
  for (int round = 0; !opened && !disk_.is_off() && round < kMaxRepairsInAStart; ++round) {
    // The daemon waits out a short read outage.
    if (rolled_back() || disk_.fails_reads()) return opened;
    world_.trace.note("refuses: " + opened.error().message());
    ETCDPP_TRY(follow(server::plan_repair(options_, opened.error())));
    if (awaits_id()) return waits_for("a new id");
    opened = open_member(joining_);
  }
  if (!opened) return opened;
  identity_ = server::Joining{(*opened)->state().member_id, (*opened)->state().cluster_id};
  if (!rolled_back()) files_.member_opened();
  return opened;
}

base::Result<> Repairs::follow(const server::RepairPlan& plan) {
  using enum repair::Action;
  const repair::Action action = plan.decision.action;
  server::remember_loss(options_, plan);
  if (action == kNone || action == kRefuse) return plan.refusal;
  if (!damaged_) {
    world_.violate(
        fmt::format("{} repairs itself, and its files were not damaged: {}", options_.config.name, plan.finding.what));
  }
  if (action == kNewId) {
    ask_for_new_id();
    leaving_ = plan;
    return {};
  }
  if (action == kRefill && !has_donor(plan)) return waits_for("a sound member");
  if (action == kRefill && !could_elect(plan))
    world_.violate(options_.config.name + " sets its files aside, although no leader can be elected afterwards");
  ETCDPP_TRY(server::carry_out(options_, plan));
  files_.forget();
  RepairCounts& counts = world_.repairs;
  ++(action == kRefill ? counts.refills : action == kReplay ? counts.replays : counts.rewritten_logs);
  // The other repairs keep some of the old files, and there may be more damage in them.
  if (action == kRefill) damaged_ = false;
  return {};
}

bool Repairs::has_donor(const server::RepairPlan& plan) const {
  std::vector<server::PeerHealth> peers;
  for (Machine* other : world_.machines) {
    if (!other->running() || other->member().state().learner || other->repairs().rolled_back()) continue;
    peers.push_back(hooks ? other->repairs().hooks->health(false) : server::health_of(other->member()));
  }
  const raft::Floor floor = bug_ == Bug::kLaggingDonor ? raft::Floor() : plan.decision.floor;
  return server::choose_donor(peers, plan.promises.member_id, floor) != nullptr;
}

bool Repairs::could_elect(const server::RepairPlan& plan) const {
  const auto votes = [this](raft::NodeId id) {
    return std::ranges::any_of(world_.machines, [id](Machine* other) {
      return other->running() && other->id() == id && !other->member().state().refilling;
    });
  };
  return std::ranges::any_of(world_.machines, [&](Machine* candidate) {
    if (!candidate->running()) return false;
    const auto [term, index] = candidate->member().raft_loop().raft().last_entry();
    const std::vector<raft::NodeId> voters = candidate->member().facts()->membership.conf_state().voters;
    return plan.decision.floor.reached_by(term, index) || std::ranges::count_if(voters, votes) > std::ssize(voters) / 2;
  });
}

bool Repairs::has_lost_entries() const {
  if (replacement_ || rolled_back()) return true;
  bool lost = false;
  disk_.observe([&](base::Env& env) {
    const auto promises = repair::read_promises(env, options_.config.data_dir);
    const server::RepairOptions looking{options_.config, env, options_.clock, options_.logger,
                                        options_.wal_segment_size};
    // Only a whole WAL allows a replay.
    const auto replays = [&] {
      const repair::Finding finding{repair::Finding::Kind::kDatabase};
      return server::plan_repair(looking, finding).decision.action == repair::Action::kReplay;
    };
    lost = (promises && *promises && (*promises)->floor) || (damaged_ && !replays());
  });
  return lost;
}

void Repairs::ask_for_new_id() {
  const server::ReplacementRequest request{.cluster_id = identity_->cluster_id,
                                           .old_id = identity_->member_id,
                                           .peer_urls = config::url_texts(options_.config.initial_advertise_peer_urls),
                                           .votes = true};
  replacement_.emplace(world_, request, base::Random(request.old_id).next() >> 1U);
  world_.network.remove(request.old_id);
  ++world_.repairs.new_ids;
  identity_.reset();
  finding_.reset();
  rolled_back_at_.reset();
  files_.forget();
  damaged_ = false;
  keep_asking(++replacements_);
}

void Repairs::keep_asking(std::uint64_t replacement) {
  world_.agenda.after(kBetweenRequestsForAnId, [this, replacement] {
    if (replacement != replacements_) return;
    world_.trace.about(options_.config.name);
    replacement_->ask();
    if (replacement_->done()) return replacement_.reset();
    keep_asking(replacement);
  });
}

bool Repairs::tick(server::Member& member) {
  if (rolled_back()) return world_.agenda.now() < *rolled_back_at_ + kRollbackIsNoticedWithin;
  if (!expects_damage_ || ++ticks_ < kTicksBetweenCopies) return true;
  // A heartbeat would commit the uncommitted entries of an older directory, although the leader has replaced them.
  const raft::RawNode& raft = member.raft_loop().raft();
  if (raft.last_entry().second != raft.committed()) return true;
  ticks_ = 0;
  disk_.observe([this](base::Env& env) { files_.remember(env); });
  return true;
}

bool Repairs::lets_in(raft::Message& message, const raft::RawNode& raft) {
  const bool appends = message.type == raft::MessageType::kApp;
  if (world_.agenda.now() < hears_leader_at_) return !appends && message.type != raft::MessageType::kHeartbeat;
  const bool fits = appends && message.term >= raft.term() && message.index <= raft.last_entry().second;
  if (!interruption_ || !raft.floor() || !fits || message.entries.size() < 2) return true;
  message.entries.resize(1 + interruption_->below(message.entries.size() - 1));
  hears_leader_at_ = world_.agenda.now() + std::chrono::milliseconds(interruption_->below(5'000));
  interruption_.reset();
  return true;
}

bool Repairs::explains(const base::Error& failure) {
  if (rolled_back() && failure.code == raft::Errc::kLostEntries) {
    if (hooks) {
      // From now on, only the markers keep the member from voting. If that fails, the loss counts as unnoticed.
      const repair::KnownLoss loss(disk_, options_.config.data_dir, options_.config.wal_dir);
      if (bug_ == Bug::kForgottenLoss || loss.mark_promises_outdated()) rolled_back_at_.reset();
      return true;
    }
    finding_ = repair::Finding{repair::Finding::Kind::kRolledBack, failure.message()};
    return true;
  }
  if (!damaged_ || !server::shows_damage(failure)) return false;
  finding_ = repair::Finding{repair::Finding::Kind::kDatabase, failure.message()};
  return true;
}

}  // namespace etcdpp::sim
