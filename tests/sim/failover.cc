#include "failover.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "checkers/checkers.h"
#include "machine.h"
#include "replay.h"

namespace etcdpp::sim {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kKillsPerCluster = 5;

/// Where the members are.
struct Sites {
  std::size_t members;
  milliseconds round_trip;
  /// If this is false, all members are `round_trip` apart. Otherwise they lie on a line of that length.
  bool uneven;
};

/// What the failovers of some runs took: from the end of a leader until an entry of its successor is committed.
struct FailoverTimes {
  std::vector<base::Duration> took;
  std::uint64_t terms = 0;
  std::vector<std::string> violations;

  milliseconds quantile(std::size_t percent) {
    if (took.empty()) return {};
    std::ranges::sort(took);
    return std::chrono::duration_cast<milliseconds>(took[(took.size() - 1) * percent / 100]);
  }
  std::string describe() {
    return fmt::format("{:6} {:7} {:5.2f}", quantile(50).count(), quantile(100).count(),
                       static_cast<double>(terms) / static_cast<double>(std::max<std::size_t>(took.size(), 1)));
  }
};

/// One cluster, whose leaders end one after the other.
class FailoverRun {
 public:
  FailoverRun(const Sites& sites, bool fast, std::uint64_t seed, const std::string& directory)
      : sites_(sites),
        random_(seed),
        tuning_(random_),
        world_(false, random_.next(),
               [this](std::size_t to, raft::Message message) { machines_[to]->receive(std::move(message)); }) {
    tuning_.ends_are_seen = fast;
    tuning_.request_interval = milliseconds(150);
    tuning_.watch_interval = seconds(10);
    tuning_.member.watch_streams = 0;
    tuning_.member.largest_value = 20;
    tuning_.member.snapshot_catchup_entries = 5'000;
    tuning_.member.defragment_one_in = 1'000'000;
    tuning_.most_drift_ppm = 0;
    tuning_.paces.fill({microseconds(50), 2});
    tuning_.paces.at(static_cast<std::size_t>(Machine::Loop::kLog)) = {milliseconds(1), 2};
    world_.requests_left = UINT64_MAX;
    place_machines();
    std::string cluster;
    for (std::size_t i = 1; i <= sites.members; ++i)
      cluster += fmt::format("{}m{}=http://m{}:2380", i == 1 ? "" : ",", i, i);
    for (std::size_t i = 0; i < sites.members; ++i) {
      const Machine::Setup setup{i, cluster, {}, directory, random_.next()};
      machines_.push_back(std::make_unique<Machine>(world_, tuning_, setup));
      // The ticks of real members are not in step.
      world_.agenda.after(below(milliseconds(100)), [this, i] { machines_[i]->switch_on(); });
    }
  }

  void run(FailoverTimes& times) {
    for (int i = 0; i < kKillsPerCluster && await_calm(); ++i) {
      if (i == 0 && tuning_.ends_are_seen) mislead_follower();
      end_leader(times);
    }
    if (await_calm()) check();
    std::ranges::move(world_.violations, std::back_inserter(times.violations));
  }

 private:
  base::Duration below(base::Duration limit) {
    return base::Duration(random_.below(static_cast<std::uint64_t>(limit.count())));
  }

  void place_machines() {
    const base::Duration one_way = base::Duration(sites_.round_trip) / 2;
    // The weather adds a twentieth on average.
    const base::Duration farthest = one_way * 19 / 20;
    world_.network.set_weather({.latency = one_way / 15});
    std::vector<base::Duration> places{{}, farthest};
    while (places.size() < sites_.members) places.push_back(below(farthest));
    for (std::size_t a = 0; a < sites_.members; ++a)
      for (std::size_t b = 0; b < a; ++b)
        world_.network.set_distance(a, b, sites_.uneven ? std::chrono::abs(places[a] - places[b]) : farthest);
  }

  /// Lets time pass until `done`, but at most `longest`. Returns whether it was done.
  bool pass(base::Duration longest, const std::function<bool()>& done = {}) {
    const base::Instant latest = world_.agenda.now() + longest;
    while (world_.violations.empty() && world_.agenda.now() < latest) {
      if (done && done()) return true;
      world_.agenda.step();
    }
    return false;
  }

  /// The machine that all follow, or null.
  Machine* leader() const {
    Machine* found = nullptr;
    for (const auto& machine : machines_) {
      if (!machine->serving() || machine->member().state().leader != machines_[0]->member().state().leader)
        return nullptr;
      if (machine->member().state().is_leader()) found = machine.get();
    }
    return found;
  }

  bool await_calm() {
    while (pass(seconds(60), [this] { return leader() != nullptr; })) {
      pass(2 * sites_.round_trip + below(milliseconds(300)));
      if (leader() != nullptr) return true;
    }
    if (world_.violations.empty()) world_.violate("the members do not agree on a leader");
    return false;
  }

  /// One follower believes that the leader has ended, and tells the others so, as members of the first release did.
  void mislead_follower() {
    Machine& living = *leader();
    const raft::Term term = living.member().state().term;
    Machine& misled = *machines_[machines_[0].get() == &living ? 1 : 0];
    misled.member().raft_loop().process_ended(living.id());
    misled.rouse();
    for (const auto& machine : machines_)
      machine->receive({.type = raft::MessageType::kForgetLeader, .to = machine->id(), .from = misled.id()});
    const auto another_forgets = [&] {
      return std::ranges::any_of(machines_, [&](const auto& machine) {
        return machine.get() != &misled && machine->member().state().leader != living.id();
      });
    };
    if (pass(milliseconds(300) + 3 * sites_.round_trip, another_forgets) || leader() != &living ||
        living.member().state().term != term)
      world_.violate("the wrong evidence of one follower has disturbed the others");
  }

  void end_leader(FailoverTimes& times) {
    if (!world_.violations.empty()) return;
    const raft::Term term = leader()->member().state().term;
    const base::Instant ended = world_.agenda.now();
    const auto newest_term = [this] { return world_.invariants.entry(world_.invariants.committed()).term; };
    leader()->go_down(Machine::End::kKilled, seconds(3) + 4 * sites_.round_trip);
    if (!pass(seconds(60), [&] { return newest_term() > term; })) return world_.violate("no new leader in a minute");
    times.took.push_back(world_.agenda.now() - ended);
    times.terms += newest_term() - term;
  }

  void check() {
    const Report report = [this](std::string what) { world_.violate(std::move(what)); };
    std::vector<raft::Entry> committed;
    for (raft::Index i = 1; i <= world_.invariants.committed(); ++i) committed.push_back(world_.invariants.entry(i));
    const auto replay = Replay::of(committed, committed.size(), machines_[0]->member().lessor()->min_ttl_seconds());
    if (!replay) return report("the log cannot be replayed: " + replay.error().message());
    check_acknowledged(*replay, world_.history, report);
    check_order(*replay, world_.history, report);
    check_reads(*replay, world_.history, report);
  }

  const Sites sites_;
  base::Random random_;
  ClusterTuning tuning_;
  World world_;
  std::vector<std::unique_ptr<Machine>> machines_;
};

bool compare_at(const Sites& sites, std::uint64_t first_seed, std::uint64_t seeds, const std::string& directory) {
  FailoverTimes fast;
  FailoverTimes ordinary;
  for (std::uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    FailoverRun(sites, true, seed, directory).run(fast);
    FailoverRun(sites, false, seed, directory).run(ordinary);
  }
  if (fast.quantile(50) > ordinary.quantile(50)) fast.violations.emplace_back("slower than the ordinary election");
  if (sites.round_trip == milliseconds(1) && fast.quantile(50) >= milliseconds(100))
    fast.violations.emplace_back("slow on a quick network");
  fmt::print("{:10} {:7} {:6} | {} | {}\n", sites.round_trip.count(), sites.members, sites.uneven ? "uneven" : "equal",
             fast.describe(), ordinary.describe());
  for (const FailoverTimes* times : {&fast, &ordinary})
    for (const std::string& violation : times->violations) fmt::print("  VIOLATION {}\n", violation);
  std::fflush(stdout);
  return fast.violations.empty() && ordinary.violations.empty();
}

}  // namespace

bool compare_failovers(std::uint64_t first_seed, std::uint64_t seeds, const std::string& directory) {
  fmt::print("Milliseconds until a new leader has committed an entry, in {} failovers each:\n",
             seeds * kKillsPerCluster);
  fmt::print("{:25} | {:20} | {}\n", "", "fast failover", "ordinary election");
  fmt::print("round trip members sites  | median longest terms | median longest terms\n");
  bool good = true;
  for (const int round_trip : {1, 10, 40, 80, 200, 400})
    for (const std::size_t members : {3U, 5U})
      for (const bool uneven : {false, true})
        good &= compare_at({members, milliseconds(round_trip), uneven}, first_seed, seeds, directory);
  return good;
}

}  // namespace etcdpp::sim
