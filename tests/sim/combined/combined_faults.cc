#include "combined_faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <deque>
#include <functional>
#include <utility>

#include "checkers/checkers.h"
#include "damaged_member.h"
#include "lost_quorum.h"
#include "operator.h"
#include "replay.h"

namespace etcdpp::sim {

namespace {

using namespace std::chrono_literals;

constexpr base::Duration kMaxFaultTime = 4s;
constexpr base::Duration kRecoveryTime = 60s;

ClusterTuning small_workload(base::Random& random, Bug bug) {
  ClusterTuning tuning(random);
  tuning.machines = std::array<std::uint64_t, 8>{2, 3, 3, 3, 3, 3, 4, 5}.at(random.below(8));
  tuning.request_interval = 120ms * static_cast<int>(tuning.machines);
  tuning.watch_interval = 1h;
  tuning.memory_snapshot_entries = 5;
  tuning.member.bug = bug;
  tuning.member.watch_streams = 0;
  tuning.member.largest_value = 300;
  tuning.member.defragment_one_in = 300;
  // A member that still has its whole WAL rebuilds its database without a donor.
  const bool keeps_wal = random.one_in(4);
  tuning.member.snapshot_count = keeps_wal ? 10'000 : 5;
  tuning.member.snapshot_catchup_entries = keeps_wal ? 5'000 : 1 + random.below(5);
  tuning.member.segment_size = keeps_wal ? 20'000 : 2'000;
  return tuning;
}

class CombinedFaults {
 public:
  CombinedFaults(std::uint64_t seed, std::string directory, bool print, Bug bug)
      : directory_(std::move(directory)),
        random_(seed),
        tuning_(small_workload(random_, bug)),
        world_(print, random_.next(),
               [this](std::size_t to, raft::Message message) { machines_[to]->receive(std::move(message)); }),
        operator_(world_, machines_, [this](const server::Joining& joining) { add_machine(joining); }) {}

  Outcome run() {
    world_.history.most_drift_ppm = tuning_.most_drift_ppm;
    world_.network.set_weather(tuning_.weather);
    world_.network.spare_proposals();
    world_.requests_left = UINT64_MAX;
    while (machines_.size() < tuning_.machines) add_machine({});
    if (!pass(kRecoveryTime, [this] { return all_healthy() && world_.invariants.committed() > 25; }))
      world_.violate("the cluster does not start");
    else
      inject_faults();
    const bool recovered = world_.violations.empty() && recover();
    if (world_.violations.empty()) check_history(recovered);

    std::uint64_t chosen = 0;
    for (const DamagedMember& member : members_) chosen += member.chosen_repairs();
    const RepairCounts& counts = world_.repairs;
    return {world_.trace.hash(),
            world_.violations,
            {{"answered writes",
              static_cast<std::uint64_t>(std::ranges::count_if(world_.history.writes, &Write::answered))},
             {"damages", counts.damages},
             {"repairs chosen while serving", chosen},
             {"replays", counts.replays},
             {"rewritten logs", counts.rewritten_logs},
             {"refills", counts.refills},
             {"new ids", counts.new_ids},
             {"runs that wait for an operator", recovered ? 0U : 1U},
             {"of them without a quorum", lost_quorum_ ? 1U : 0U},
             {"of those recovered whole", counts.recovered},
             {"of those lost by a majority", counts.lost_by_majority}}};
  }

 private:
  enum class Kind { kDamage, kReadErrors, kFullDisk, kSwappedDisk, kLag, kLostLeader, kMembership, kRestart, kCount };

  void add_machine(const std::optional<server::Joining>& joining) {
    std::string cluster;
    for (std::size_t i = 1; i <= tuning_.machines; ++i)
      cluster += fmt::format("{0}m{1}=http://m{1}:2380", i == 1 ? "" : ",", i);
    const Machine::Setup setup{machines_.size(), cluster, joining, directory_, random_.next()};
    Machine& machine = *machines_.emplace_back(std::make_unique<Machine>(world_, tuning_, setup));
    machine.config().wal_dir = directory_ + "/" + machine.name() + "/wal";
    machine.config().self_repair = random_.one_in(2) ? "replace" : "refill";
    machine.repairs().expect_damage();
    members_.emplace_back(world_, setup.number, random_.next(), tuning_.member.bug);
    machine.switch_on();
  }

  base::Duration up_to(base::Duration max) {
    return base::Duration(random_.below(static_cast<std::uint64_t>(max.count())));
  }

  /// Lets time pass, and returns whether `done` became true.
  bool pass(base::Duration max, const std::function<bool()>& done = {}) {
    const base::Instant end = world_.agenda.now() + max;
    while (world_.violations.empty() && world_.agenda.now() < end) {
      const base::Instant next = std::min<base::Instant>(end, world_.agenda.now() + 20ms);
      world_.agenda.after(next - world_.agenda.now(), [] {});
      while (world_.violations.empty() && world_.agenda.now() < next) world_.agenda.step();
      observe();
      if (done && done()) return true;
    }
    return false;
  }

  MachineSet those(const std::function<bool(const DamagedMember&)>& condition) const {
    MachineSet set = 0;
    for (std::size_t i = 0; i < members_.size(); ++i)
      if (condition(members_[i])) set |= MachineSet{1} << i;
    return set;
  }
  MachineSet choosers() const { return those(&DamagedMember::in_chosen_repair); }
  bool all_healthy() {
    const MachineSet replaced = those([](const DamagedMember& member) { return !member.machine().repairs().idle(); });
    return ((operator_.members() | replaced) & ~those(&DamagedMember::is_healthy)) == 0;
  }

  /// A member cannot foresee a permanent loss, or a change of the voters, that comes after its last poll.
  void observe() {
    const MachineSet voters = operator_.voters();
    bool changed = std::exchange(voters_, voters) != voters;
    for (DamagedMember& member : members_)
      if (member.observe()) changed = true;
    if (changed) last_loss_ = world_.agenda.now();
    if (world_.agenda.now() < last_loss_ + 250ms) overtaken_ |= choosers();
    overtaken_ &= choosers();
  }

  void inject_faults() {
    for (const auto& machine : machines_)
      if (machine->running()) machine->member().purge();
    std::vector<Kind> kinds(2 + random_.below(2));
    for (Kind& kind : kinds) kind = static_cast<Kind>(random_.below(static_cast<std::uint64_t>(Kind::kCount)));
    // Only these two kinds cause repairs, so they are more frequent.
    if (random_.one_in(8)) kinds[1] = Kind::kSwappedDisk;
    if (!random_.one_in(4)) kinds[random_.one_in(4) ? 1 : 0] = Kind::kDamage;
    for (const Kind kind : kinds) {
      const MachineSet repairing = those(&DamagedMember::in_repair);
      const bool hits_repair = repairing != 0 && (kind == Kind::kRestart || !random_.one_in(3));
      inject(kind,
             hits_repair ? static_cast<std::size_t>(std::countr_zero(repairing)) : random_.below(tuning_.machines));
      // The next fault often comes in the middle of a repair.
      if (kind == Kind::kDamage && !random_.one_in(3))
        pass(3s, [this] { return those(&DamagedMember::in_repair) != 0; });
      pass(up_to(random_.one_in(2) ? 150ms : 2000ms));
    }
    pass(faults_end_ - world_.agenda.now());
  }

  void inject(Kind kind, std::size_t target) {
    const base::Duration time = 100ms + up_to(kMaxFaultTime);
    faults_end_ = std::max(faults_end_, world_.agenda.now() + time);
    Machine& machine = *machines_[target];
    const auto trace = [&](const char* what) {
      world_.trace.about(machine.name());
      world_.trace.line(fmt::format("FAULT {}, {} ms", what, time / 1ms));
    };
    switch (kind) {
      case Kind::kReadErrors:
        trace("read errors");
        machine.disk().fail_reads(true);
        return world_.agenda.after(time, [&machine] { machine.disk().fail_reads(false); });
      case Kind::kFullDisk:
        trace("full disk");
        machine.disk().set_full(true);
        return world_.agenda.after(time, [&machine] { machine.disk().set_full(false); });
      case Kind::kSwappedDisk:
        trace("swapped disk");
        return random_.one_in(3) ? members_[target].roll_back() : members_[target].swap_disk();
      case Kind::kLag:
        trace("lag");
        if (random_.one_in(2)) return isolate(target, time);
        machine.hold(Machine::Loop::kLog);
        return world_.agenda.after(time, [&machine] { machine.release(Machine::Loop::kLog); });
      case Kind::kLostLeader:
        trace("lost leader");
        return lose_leader(time);
      case Kind::kMembership:
        trace("membership change");
        return random_.one_in(2) ? operator_.add(random_) : operator_.remove(random_);
      case Kind::kRestart:
        trace("restart");
        return members_[target].interrupt();
      default:
        return damage(target);
    }
  }

  void damage(std::size_t target) {
    const std::uint64_t victims = 1 + random_.below(tuning_.machines);
    for (std::uint64_t i = 0; i < victims; ++i) {
      DamagedMember& victim = members_[(target + i) % tuning_.machines];
      const std::uint64_t part = random_.below(6);
      if (part <= 3) victim.corrupt_database();
      if (part >= 3) victim.corrupt_wal();
      // The rest of the damage stays unnoticed until the faults are over.
      if (i == 0 || random_.one_in(2)) world_.agenda.after(up_to(300ms), [&victim] { victim.scrub(); });
    }
  }

  void isolate(std::size_t target, base::Duration time) {
    const MachineSet one = MachineSet{1} << target;
    const Cut cut = Cut::between(one, ~one, true, true);
    world_.network.cut(cut);
    world_.agenda.after(time, [this, cut] { world_.network.mend(cut); });
  }

  void lose_leader(base::Duration time) {
    for (std::size_t i = 0; i < machines_.size(); ++i) {
      if (!machines_[i]->running() || !machines_[i]->member().state().is_leader()) continue;
      if (random_.one_in(2)) return isolate(i, time);
      return machines_[i]->go_down(random_.one_in(2) ? Machine::End::kKilled : Machine::End::kPowerLost, time);
    }
  }

  /// The voters that have acknowledged a write which was sent after `since`.
  MachineSet serving_since(base::Instant since) const {
    return voters_ &
           those([since](const DamagedMember& member) { return member.machine().clients().served() > since; });
  }

  /// Returns whether all members are healthy in the end.
  bool recover() {
    world_.trace.line("FAULTS are over");
    for (const auto& machine : machines_) machine->cancel_disk_faults();
    const base::Instant over = world_.agenda.now();
    const auto recovered = [&] {
      for (DamagedMember& member : members_) member.scrub();
      return all_healthy() && serving_since(over) != 0;
    };
    std::string violation;
    while (world_.violations.empty() && world_.agenda.now() < over + kRecoveryTime) {
      const base::Instant since = world_.agenda.now() + 5s;
      if (pass(12s, recovered)) return true;
      const MachineSet serving = serving_since(since);
      lost_quorum_ = serving == 0;
      const bool can_repair = (serving & those(&DamagedMember::has_intact_database)) != 0 &&
                              std::popcount(voters_) > 2 && (serving | choosers()) == voters_ &&
                              (voters_ & ~those(&DamagedMember::is_healthy)) != 0;
      if (lost_quorum_ && (choosers() & ~overtaken_) != 0)
        violation = "a repair that a serving member chose has left the cluster without a quorum";
      else if (can_repair && overtaken_ == 0)
        violation = "the cluster has a quorum and an intact database, but the repairs do not finish";
      else
        return false;
      lost_quorum_ = false;
    }
    if (world_.violations.empty()) world_.violate(violation);
    return false;
  }

  void check_history(bool recovered) {
    const auto is_current = [this](const DamagedMember& member) {
      return member.is_healthy() && member.machine().applied() == world_.invariants.committed();
    };
    world_.requests_left = 0;
    if (recovered && !pass(kRecoveryTime, [&] { return (operator_.members() & ~those(is_current)) == 0; }))
      return world_.violate("the members do not catch up");
    const Report report = [this](std::string what) { world_.violate(std::move(what)); };
    std::vector<raft::Entry> committed;
    for (raft::Index i = 1; i <= world_.invariants.committed(); ++i) committed.push_back(world_.invariants.entry(i));
    const auto replay = Replay::of(committed, committed.size(), world_.history.shortest_lease);
    if (!replay) return report("the log cannot be replayed: " + replay.error().message());
    check_acknowledged(*replay, world_.history, report);
    check_order(*replay, world_.history, report);
    check_reads(*replay, world_.history, report);
    for (const DamagedMember& member : members_)
      if (is_current(member)) check_state(member.machine().member(), *replay, report);
    if (lost_quorum_ && world_.violations.empty()) judge_lost_quorum(world_, voters_, *replay, directory_);
  }

  const std::string directory_;
  base::Random random_;
  const ClusterTuning tuning_;
  World world_;
  Operator::Machines machines_;
  std::deque<DamagedMember> members_;
  Operator operator_;
  base::Instant faults_end_{};
  MachineSet voters_ = 0;
  base::Instant last_loss_{};
  /// The members whose chosen repair was overtaken by a permanent loss or a change of the voters.
  MachineSet overtaken_ = 0;
  bool lost_quorum_ = false;
};

}  // namespace

Outcome run_combined_faults(std::uint64_t seed, const std::string& directory, bool print, Bug bug) {
  return CombinedFaults(seed, directory, print, bug).run();
}

}  // namespace etcdpp::sim
