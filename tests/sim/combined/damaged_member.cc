#include "damaged_member.h"

#include <memory>
#include <utility>
#include <vector>

#include <etcdpp/base/assert.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/wal/layout.h>

#include "log_damage.h"

namespace etcdpp::sim {

namespace {

using namespace std::chrono_literals;
using FindingKind = repair::Finding::Kind;

constexpr base::Duration kPollTime = 200ms;
constexpr base::Duration kDowntime = 100ms;
constexpr std::uint64_t kDiskCallsPerRepair = 150;

std::vector<std::string> names_in(base::Env& env, const std::string& directory) {
  return env.list(directory).value_or(std::vector<std::string>());
}

void format_disk(base::Env& env, const std::string& directory) {
  bool done = true;
  for (const std::string& name : names_in(env, directory)) done = done && env.remove_tree(directory + "/" + name);
  ETCDPP_ASSERT(done && env.make_directories(directory + "/lost+found") && env.sync_directory(directory),
                "the simulator cannot empty a disk");
}

void overwrite_data_pages(base::Env& env, const std::string& path) {
  constexpr std::uint64_t kMetaBytes = 8192;
  const auto file = env.open(path, base::OpenMode::kReadWrite);
  const std::uint64_t size = file ? (*file)->size().value() : 0;
  if (size <= kMetaBytes) return;
  const std::string garbage(std::min<std::uint64_t>(size - kMetaBytes, 1U << 19), '!');
  ETCDPP_ASSERT((*file)->write_at(kMetaBytes, garbage) && (*file)->sync_data(), "the simulator cannot write a file");
}

bool flip_sealed_bit(base::Env& env, const std::string& directory, base::Random& random) {
  std::vector<std::string> names = names_in(env, directory);
  std::erase_if(names, [&](const std::string& name) {
    return !wal::parse_segment_name(name) || env.list(directory + "/" + name);
  });
  if (names.empty()) return false;
  const auto file = env.open(directory + "/" + names[random.below(names.size())], base::OpenMode::kReadWrite).value();
  std::string bytes(file->size().value(), '\0');
  bytes.resize(file->read_at(0, bytes.data(), bytes.size()).value());
  const std::size_t end = last_seal_in(bytes);
  if (end == 0) return false;
  const std::size_t at = random.below(end);
  return file->write_at(at, std::string(1, static_cast<char>(bytes[at] ^ 4))) && file->sync_data();
}

}  // namespace

DamagedMember::DamagedMember(World& world, std::size_t number, std::uint64_t seed, Bug bug)
    : world_(world), number_(number), machine_(*world.machines[number]), random_(seed), bug_(bug) {
  machine_.repairs().hooks = Repairs::Hooks{
      .before_start = [this] { before_start(); },
      .may_send_snapshot = [this] { return may_send_snapshot(); },
      .health = [this](bool verify) { return health(verify); },
  };
  poll();
}

void DamagedMember::corrupt_database() {
  if (!machine_.repairs().idle()) return;
  world_.trace.line("DAMAGE in the database of " + machine_.name());
  ++world_.repairs.damages;
  database_corrupt_ = true;
  stopped_itself_ = false;
}

void DamagedMember::corrupt_wal() {
  if (!machine_.repairs().idle()) return;
  machine_.disk().observe([this](base::Env& env) {
    if (!flip_sealed_bit(env, machine_.config().wal_dir, random_)) return;
    world_.trace.line("DAMAGE in the WAL of " + machine_.name());
    ++world_.repairs.damages;
    machine_.repairs().note_damage();
    wal_corrupt_ = true;
    stopped_itself_ = false;
  });
}

void DamagedMember::swap_disk() {
  if (!machine_.repairs().idle() || std::exchange(swapped_, true)) return;
  const bool of_wal = random_.one_in(2);
  world_.trace.line((of_wal ? "DAMAGE: a new WAL disk for " : "DAMAGE: a new data disk for ") + machine_.name());
  ++world_.repairs.damages;
  directory_to_empty_ = of_wal ? machine_.config().wal_dir : machine_.config().data_dir;
  force_out();
}

void DamagedMember::roll_back() {
  if (!machine_.repairs().idle() || !machine_.running()) return;
  machine_.repairs().add({Damage::kOlderDirectory, false, random_.next()});
  force_out();
}

void DamagedMember::interrupt() {
  if (!machine_.running())
    interrupts_start_ = true;
  else if (random_.one_in(2))
    machine_.go_down(Machine::End::kKilled, kDowntime);
  else
    machine_.lose_power_at_call(random_.below(kDiskCallsPerRepair), kDowntime);
}

void DamagedMember::force_out() {
  forced_ = newly_forced_ = true;
  machine_.go_down(Machine::End::kPowerLost, kDowntime);
}

void DamagedMember::scrub() {
  if (machine_.disk().fails_reads()) return;
  if (wal_corrupt_) monitor_.finding = FindingKind::kLog;
  if (database_corrupt_) monitor_.finding = FindingKind::kDatabase;
}

bool DamagedMember::serves() const {
  return machine_.serving() && machine_.repairs().idle() && !machine_.member().state().refilling;
}

bool DamagedMember::observe() {
  if (serves()) chosen_ = forced_ = false;
  const bool went_down = !machine_.running() && !stopped_itself_;
  if (went_down && (database_corrupt_ || wal_corrupt_) && !std::exchange(forced_, true)) newly_forced_ = true;
  return std::exchange(newly_forced_, false);
}

void DamagedMember::before_start() {
  const config::Config& config = machine_.config();
  if (database_corrupt_ || !directory_to_empty_.empty()) {
    machine_.repairs().note_damage();
    machine_.disk().change_files([&](base::Env& env) {
      if (database_corrupt_) overwrite_data_pages(env, config.paths().database());
      if (directory_to_empty_.empty()) return;
      if (bug_ == Bug::kLostFloor)
        static_cast<void>(repair::KnownLoss(env, config.data_dir, config.wal_dir).remove_fence());
      format_disk(env, std::exchange(directory_to_empty_, {}));
    });
  }
  database_corrupt_ = wal_corrupt_ = stopped_itself_ = false;
  monitor_ = {};
  if (std::exchange(interrupts_start_, false))
    machine_.lose_power_at_call(random_.below(kDiskCallsPerRepair), kDowntime);
}

bool DamagedMember::may_send_snapshot() {
  if (world_.agenda.now() < monitor_.next_transfer) return false;
  if (!database_corrupt_ && !machine_.disk().fails_reads()) return true;
  world_.trace.line("cannot read its database for a transfer");
  monitor_.next_transfer = world_.agenda.now() + 10s;
  if (bug_ == Bug::kDyingDonor) {
    stopped_itself_ = true;
    world_.agenda.after({}, [this] { machine_.go_down(Machine::End::kKilled, kDowntime); });
    return false;
  }
  if (database_corrupt_) scrub();
  server::Member& member = machine_.member();
  member.cluster().move_leader(server::next_donor(member.raft_loop().raft().status()), member.clock().now() + 1s,
                               [](const base::Result<>&) {});
  return false;
}

server::PeerHealth DamagedMember::health(bool verify) {
  if (!machine_.running() || machine_.repairs().rolled_back()) return {};
  if (verify && world_.agenda.now() >= monitor_.verified_until && !machine_.disk().fails_reads()) {
    if (database_corrupt_ && bug_ != Bug::kDyingDonor)
      scrub();
    else
      monitor_.verified_until = world_.agenda.now() + 10s;
  }
  machine_.member().set_damaged(monitor_.finding.has_value());
  server::PeerHealth own = server::health_of(machine_.member());
  if (monitor_.finding == FindingKind::kDatabase) own.details->can_donate = false;
  own.details->verified = world_.agenda.now() < monitor_.verified_until;
  own.details->claims_turn = monitor_.turn.claim;
  return own;
}

void DamagedMember::plan() {
  const repair::Action action =
      server::plan_repair(machine_.repairs().options(), repair::Finding{*monitor_.finding}).decision.action;
  monitor_.action = action;
  monitor_.plan_expires = world_.agenda.now() + 3s;
  monitor_.recent_index = machine_.applied();
  monitor_.confirmed = false;
  if (action != repair::Action::kNone && action != repair::Action::kRefuse) return;
  monitor_.action.reset();
  monitor_.turn = {};
  if (action == repair::Action::kRefuse) return;
  // The damaged segment was purged, or the bit has no meaning.
  monitor_.finding.reset();
  wal_corrupt_ = false;
}

void DamagedMember::poll() {
  world_.agenda.after(kPollTime + std::chrono::milliseconds(1 + random_.below(100)), [this] { poll(); });
  if (!machine_.running() || !monitor_.finding) return;
  world_.trace.about(machine_.name());
  if (world_.agenda.now() >= monitor_.plan_expires) plan();
  if (!monitor_.action) return;
  server::Member& member = machine_.member();
  const std::uint64_t free_bytes = machine_.disk().free_space({}).value();
  const auto situation = std::make_shared<server::RepairSituation>(
      server::RepairSituation{.self = machine_.id(),
                              .is_voter = !member.state().learner,
                              .is_refilling = member.state().refilling,
                              .action = *monitor_.action,
                              .claimed_turn = monitor_.turn.claim,
                              .recent_index = monitor_.recent_index,
                              .database_bytes = server::database_copy_bytes(member),
                              .wal_bytes = 2 * machine_.repairs().options().wal_segment_size,
                              .free_bytes = free_bytes,
                              .free_wal_bytes = free_bytes});
  const auto facts = member.facts();
  for (const auto& entry : facts->membership.members()) {
    const raft::NodeId id = entry.first;
    if (id == machine_.id() || entry.second.is_learner) continue;
    situation->other_voters[id] = {};
    const auto peer = world_.network.machine_of(id);
    if (!peer) continue;
    world_.network.carry(number_, *peer, [this, situation, id, peer, verify = monitor_.turn.verify_donors] {
      server::PeerHealth response = world_.machines[*peer]->repairs().hooks->health(verify);
      world_.network.carry(*peer, number_, [situation, id, response] { situation->other_voters[id] = response; });
    });
  }
  // The responses are outdated by then, so the polls of several members overlap.
  world_.agenda.after(kPollTime, [this, situation, life = machine_.lives()] {
    if (life == machine_.lives() && monitor_.action) decide(*situation);
  });
}

void DamagedMember::decide(const server::RepairSituation& situation) {
  world_.trace.about(machine_.name());
  monitor_.turn = server::decide_turn(situation);
  if (!monitor_.turn.obstacle.empty()) return world_.trace.line("REPAIR waits: " + monitor_.turn.obstacle);
  if (!monitor_.confirmed && !situation.is_refilling) return confirm();
  world_.trace.line("REPAIR begins");
  stopped_itself_ = true;
  if (!situation.is_refilling) {
    chosen_ = true;
    ++chosen_repairs_;
  }
  // A start verifies the database anyway.
  if (monitor_.finding == FindingKind::kLog) machine_.repairs().pass_on({FindingKind::kLog, "found by the scrub"});
  machine_.go_down(Machine::End::kStopped, kDowntime);
}

void DamagedMember::confirm() {
  if (machine_.disk().fails_reads()) return;
  scrub();
  monitor_.action.reset();
  monitor_.plan_expires = base::Instant::max();
  server::Member& member = machine_.member();
  const auto committed = [this, life = machine_.lives()](bool succeeded) {
    world_.agenda.after({}, [this, life, succeeded] {
      if (life != machine_.lives()) return;
      plan();
      monitor_.confirmed = succeeded;
    });
  };
  member.proposer().propose_own(
      0, server::RequestField::kAlarm, {},
      [&member, committed](const base::Result<server::ResponseMessage>& applied) {
        member.storage().commit([committed, succeeded = applied.has_value()](const auto&) { committed(succeeded); });
      },
      member.tasks());
  machine_.rouse();
}

}  // namespace etcdpp::sim
