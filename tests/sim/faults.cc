#include "faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>

#include "file_damage.h"

namespace etcdpp::sim {

namespace {

using Kind = Fault::Kind;
using std::chrono::milliseconds;

constexpr std::array<std::string_view, Fault::kKinds> kNames = {
    "kill",        "power loss",   "stop",      "failing disk call", "pause", "slow log", "hung log", "cascade", "slow commits",
    "hung commits", "slow raft", "slow apply", "isolated", "deaf",              "mute",  "bridge",   "storm",    "clock set",
    "add member", "promote member", "remove member", "move watchers", "overtaken snapshot", "damage"};

MachineSet some_machines(base::Random& random, std::size_t machines) {
  const MachineSet all = (MachineSet{1} << machines) - 1;
  if (random.one_in(6)) return all;
  MachineSet chosen = MachineSet{1} << random.below(machines);
  while (random.one_in(3)) chosen |= MachineSet{1} << random.below(machines);
  // Machines of later members may be among them.
  return random.one_in(3) ? chosen | random.below(1 << kMostMachines) << machines : chosen;
}

}  // namespace

std::string describe(const Fault& fault) {
  std::string who;
  for (std::size_t i = 0; i < kMostMachines; ++i)
    if (fault.machines >> i & 1) who += fmt::format(" m{}", i + 1);
  return fmt::format("{}{} at {:.3f} s for {:.3f} s, detail {}", kNames.at(static_cast<std::size_t>(fault.kind)), who,
                     std::chrono::duration<double>(fault.at).count(), std::chrono::duration<double>(fault.lasts).count(), fault.detail);
}

Cut cut_of(const Fault& fault) {
  const MachineSet here = fault.machines, there = ~here;
  if (fault.kind != Kind::kBridge) return Cut::between(here, there, fault.kind != Kind::kMute, fault.kind != Kind::kDeaf);
  const MachineSet bridge = MachineSet{1} << fault.detail;
  return Cut::between(here & ~bridge, there & ~bridge, true, true);
}

std::array<Cut, 2> cuts_of_cascade(const Fault& fault) {
  const MachineSet leader = MachineSet{1} << fault.detail, part = static_cast<MachineSet>(fault.seed) & ~fault.machines;
  return {Cut::between(leader, ~leader, true, true), Cut::between(fault.machines, part, true, true)};
}

std::vector<Fault> plan_faults(base::Random& random, std::size_t machines, base::Duration length) {
  std::array<std::uint64_t, static_cast<std::size_t>(Kind::kOvertaken)> weights{};
  for (std::uint64_t i = 1 + random.below(5); i > 0; --i) weights[random.below(weights.size())] += 1 + random.below(4);
  // Crashes make every other fault worse.
  weights[random.below(2)] += 1 + random.below(3);
  std::uint64_t total = 0;
  for (const std::uint64_t weight : weights) total += weight;

  std::vector<Fault> faults;
  for (std::uint64_t n = random.below(16); n > 0; --n) {
    std::uint64_t at = random.below(total);
    std::size_t kind = 0;
    while (at >= weights[kind]) at -= weights[kind++];
    Fault fault{.kind = static_cast<Kind>(kind), .machines = some_machines(random, machines), .seed = random.next()};
    fault.at = base::Duration(random.below(static_cast<std::uint64_t>(length.count())));
    // From less than a heartbeat to several election timeouts.
    fault.lasts = milliseconds((10 << random.below(11)) + random.below(500));
    // It needs the time of an election.
    if (fault.kind == Kind::kCascade) fault.lasts = milliseconds(2'500 + random.below(4'000));
    if (fault.kind == Kind::kPowerLoss) fault.detail = random.one_in(2) ? 0 : 1 + random.below(200);
    if (fault.kind == Kind::kFailingCall) fault.detail = 1 + random.below(200);
    if (fault.kind == Kind::kBridge) fault.detail = random.below(machines);
    faults.push_back(fault);
  }
  std::ranges::sort(faults, {}, &Fault::at);
  return faults;
}

std::optional<Kind> fault_named(std::string_view name) {
  const auto found = std::ranges::find(kNames, name);
  return found == kNames.end() ? std::nullopt : std::optional(static_cast<Kind>(found - kNames.begin()));
}

std::vector<Fault> plan_only(std::span<const Kind> kinds, std::uint64_t seed, const ClusterTuning& tuning) {
  base::Random random(seed);
  std::vector<Fault> faults;
  for (base::Duration at{}; at < tuning.length; at += milliseconds(random.below(2'500)))
    faults.push_back({.kind = kinds[random.below(kinds.size())],
                      .at = at,
                      .lasts = milliseconds(1'500 + random.below(3'000)),
                      .machines = MachineSet{1} << random.below(tuning.machines),
                      .seed = random.next()});
  return faults;
}

void plan_snapshots(std::uint64_t seed, ClusterTuning& tuning, std::vector<Fault>& faults) {
  base::Random random(seed);
  if (!random.one_in(4)) return;
  tuning.memory_snapshot_entries = 5 + random.below(20);
  if (tuning.machines < 3 || tuning.member.snapshot_count > 20 || tuning.member.snapshot_catchup_entries > 10) return;
  faults.push_back({.kind = Kind::kOvertaken,
                    .at = base::Duration(random.below(static_cast<std::uint64_t>(tuning.length.count()) / 2)),
                    .lasts = milliseconds(8'000 + random.below(8'000)),
                    .machines = MachineSet{1} << random.below(tuning.machines),
                    .seed = random.next()});
}

void plan_damage(std::uint64_t seed, ClusterTuning& tuning, std::vector<Fault>& faults) {
  base::Random random(~seed);
  tuning.machines = random.one_in(3) ? 5 : 3;
  tuning.request_interval = tuning.length * tuning.machines / tuning.requests;
  tuning.damage_spares_a_majority = !random.one_in(4);
  if (random.one_in(2)) tuning.memory_snapshot_entries = 5 + random.below(20);
  faults = plan_faults(random, tuning.machines, tuning.length);
  std::erase_if(faults, [](const Fault& fault) { return fault.kind >= Kind::kAddMember && fault.kind <= Kind::kRemoveMember; });

  const std::uint64_t first_victim = random.below(tuning.machines);
  const std::uint64_t victims = tuning.damage_spares_a_majority ? tuning.machines / 2 : tuning.machines;
  const auto machine = [&](std::uint64_t number) { return MachineSet{1} << number % tuning.machines; };
  const auto up_to = [&](base::Duration longest) { return base::Duration(random.below(static_cast<std::uint64_t>(longest.count()))); };
  for (std::uint64_t n = 2 + random.below(7); n > 0; --n) {
    const std::uint64_t victim = first_victim + random.below(victims);
    base::Duration at = milliseconds(2'000) + up_to(tuning.length);
    // Another member falls behind, and returns when the damaged one is asked for its vote.
    if (random.one_in(2)) {
      const base::Duration before = up_to(milliseconds(2'000));
      faults.push_back({.kind = Kind::kIsolated, .at = at - before, .lasts = before + up_to(milliseconds(2'000)),
                        .machines = machine(victim + 1 + random.below(tuning.machines - 1))});
    }
    do {
      const base::Duration down = milliseconds(10 << random.below(8));
      faults.push_back({.kind = Kind::kDamage, .at = at, .lasts = down, .machines = machine(victim), .detail = random.below(random.one_in(2) ? kDamages : kDamagesOfOneFile), .seed = random.next()});
      // The next damage comes with this one, or during its repair.
      at += up_to(down + milliseconds(2'000));
    } while (random.one_in(3));
  }
  std::ranges::stable_sort(faults, {}, &Fault::at);
}

Fault plan_last_fault(base::Random& random, MachineSet voters) {
  static constexpr std::array<Kind, 8> kKinds = {Kind::kKill, Kind::kPowerLoss, Kind::kPause, Kind::kHungLog, Kind::kHungCommits, Kind::kIsolated, Kind::kDeaf, Kind::kMute};
  Fault fault{.kind = kKinds.at(random.below(kKinds.size())), .lasts = std::chrono::seconds(25), .seed = random.next()};
  for (auto n = random.below(static_cast<std::uint64_t>(std::popcount(voters) + 1) / 2); n > 0; --n)
    fault.machines |= voters & MachineSet{1} << random.below(kMostMachines);
  return fault;
}

}  // namespace etcdpp::sim
