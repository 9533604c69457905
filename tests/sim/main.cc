// etcdpp_sim: runs of the simulator; tests/sim/README.md says what it does.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "cluster.h"
#include "combined/combined_faults.h"
#include "failover.h"
#include "simulation.h"
#include "support/campaign.h"

namespace {

using namespace etcdpp;

constexpr std::string_view kUsage =
    "usage: etcdpp_sim [--cluster] [--seeds N] [--from S] [--stride K] [--verify-every K] [--bug NAME] [--shrink]\n"
    "       etcdpp_sim [--cluster] --seed S [--bug NAME]    one run, its trace printed\n"
    "       etcdpp_sim --installations N [--from S]    the power fails at each disk call of a snapshot's installation, in N seeds for each form of the snapshot\n"
    "       etcdpp_sim --failover [--seeds N] [--from S]    compares the fast failover with the ordinary election, at round trips from 1 to 400 ms\n"
    "  --cluster         runs with clusters of up to seven members, and not with one member\n"
    "  --different-settings  the same, but each member has settings of its own, and gets others at each start\n"
    "  --large           the members compact and catch up as with a large database\n"
    "  --overload        the admission window is tiny, and some clients give up while they wait\n"
    "  --slow-syncs      clusters whose syncs take up to an election timeout\n"
    "  --users           the clients also change users and roles, and write as several users\n"
    "  --damage          with one member: its log is damaged before some starts, and values contain copies of it\n"
    "  --repairs         clusters of three and five members whose files are damaged, and who repair themselves\n"
    "  --combined        pairs and triples of faults, while serving members decide about their repairs\n"
    "  --only FAULT      with clusters: many faults of this kind, as a trace names it, and no others; it may be repeated\n"
    "  --seeds N         runs N seeds (200), S, S + K, S + 2K... (1, 1)\n"
    "  --verify-every K  runs every K-th seed twice: both traces must be the same (10; 0: none)\n"
    "  --bug NAME        puts a known bug back, and success is to find it; bug.h has the names\n"
    "  --shrink          looks for a smaller run with a violation: fewer faults, requests and members\n"
    "  --faults A,B... --requests N --machines N    parts of a run that --shrink has left over\n";

struct Arguments {
  bool cluster = false;
  bool failover = false;
  std::uint64_t seeds = 200;
  std::uint64_t from = 1;
  std::uint64_t installations = 0;
  std::uint64_t stride = 1;
  std::uint64_t verify_every = 10;
  bool one = false;
  std::string bug_name;
  sim::Bug bug = sim::Bug::kNone;
  bool shrink = false;
  bool different_settings = false;
  bool users = false;
  bool large = false;
  bool overload = false;
  bool slow_syncs = false;
  bool damage = false;
  bool repairs = false;
  bool combined = false;
  std::vector<sim::Fault::Kind> only{};
  std::string only_flags{};
  sim::Reduction reduction{};
};

[[noreturn]] void refuse(std::string_view what) {
  std::fprintf(stderr, "etcdpp_sim: %.*s\n%.*s", static_cast<int>(what.size()), what.data(), static_cast<int>(kUsage.size()), kUsage.data());
  std::exit(2);
}

std::uint64_t number_in(const std::string& text) {
  char* end = nullptr;
  const std::uint64_t number = std::strtoull(text.c_str(), &end, 10);
  if (*end != '\0' || text.empty()) refuse("no number: " + text);
  return number;
}

Arguments parse(int argc, char** argv) {
  Arguments arguments;
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    if (name == "--cluster" || name == "--shrink") {
      (name == "--cluster" ? arguments.cluster : arguments.shrink) = true;
      continue;
    }
    if (name == "--users" || name == "--damage") {
      (name == "--users" ? arguments.users : arguments.damage) = true;
      continue;
    }
    if (name == "--slow-syncs") {
      arguments.slow_syncs = arguments.cluster = true;
      continue;
    }
    if (name == "--overload") {
      arguments.overload = true;
      continue;
    }
    if (name == "--failover" || name == "--large") {
      (name == "--large" ? arguments.large : arguments.failover) = true;
      continue;
    }
    if (name == "--different-settings" || name == "--repairs") {
      (name == "--repairs" ? arguments.repairs : arguments.different_settings) = true;
      arguments.cluster = true;
      continue;
    }
    if (name == "--combined") {
      arguments.combined = true;
      continue;
    }
    if (++i == argc) refuse(std::string(name) + " needs a value, or is no flag");
    const std::string value = argv[i];
    if (name == "--bug") {
      const auto bug = sim::put_back(value);
      if (!bug) refuse("no bug: " + value);
      arguments.bug = *bug;
      arguments.bug_name = value;
      continue;
    }
    if (name == "--only") {
      const auto kind = sim::fault_named(value);
      if (!kind) refuse("no fault: " + value);
      arguments.only.push_back(*kind);
      arguments.only_flags += " --only '" + value + "'";
      continue;
    }
    if (name == "--faults") {
      arguments.reduction.all_faults = false;
      for (std::size_t at = 0; value != "none" && at < value.size(); at = std::min(value.find(',', at), value.size() - 1) + 1)
        arguments.reduction.faults.push_back(number_in(value.substr(at, value.find(',', at) - at)));
      continue;
    }
    const std::uint64_t number = number_in(value);
    if (name == "--seeds") arguments.seeds = number;
    else if (name == "--installations") arguments.installations = number;
    else if (name == "--from") arguments.from = number;
    else if (name == "--stride") arguments.stride = number;
    else if (name == "--verify-every") arguments.verify_every = number;
    else if (name == "--machines") arguments.reduction.machines = number;
    else if (name == "--requests") arguments.reduction.requests = number;
    else if (name == "--seed") arguments.one = true, arguments.from = number, arguments.seeds = 1, arguments.verify_every = 0;
    else refuse("no flag: " + std::string(name));
  }
  if (arguments.combined && (arguments.cluster || arguments.damage)) refuse("--combined plans its own cluster and faults");
  if (arguments.damage && arguments.cluster) refuse("--damage is for one member");
  if (arguments.repairs && !arguments.only.empty()) refuse("--repairs plans its own faults");
  if (std::ranges::count(arguments.only, sim::Fault::Kind::kDamage) != 0) refuse("damage needs --repairs");
  return arguments;
}

/// The commit of the sources, for whoever wants to see a violation again.
std::string commit() {
  std::array<char, 100> line{};
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> git(::popen("git -C '" ETCDPP_SOURCE_DIRECTORY "' describe --always --dirty 2>&1", "r"), ::pclose);
  if (!git || !std::fgets(line.data(), line.size(), git.get())) return "unknown";
  return std::string(line.data()).substr(0, std::string_view(line.data()).find('\n'));
}

sim::Outcome run(const Arguments& arguments, std::uint64_t seed, const std::string& directory) {
  if (arguments.combined) return sim::run_combined_faults(seed, directory, arguments.one, arguments.bug);
  if (!arguments.cluster) return sim::Simulation({.seed = seed, .directory = directory, .print = arguments.one, .bug = arguments.bug, .users = arguments.users, .damage = arguments.damage, .large = arguments.large, .overload = arguments.overload}).run();
  return sim::Cluster({.seed = seed, .directory = directory, .print = arguments.one, .bug = arguments.bug, .reduction = arguments.reduction,
                       .different_settings = arguments.different_settings, .users = arguments.users, .only = arguments.only, .repairs = arguments.repairs, .large = arguments.large, .overload = arguments.overload,
                       .slow_syncs = arguments.slow_syncs}).run();
}

sim::Reduction smaller(const Arguments& arguments, std::uint64_t seed, const std::string& directory) {
  // It must be gone before the next run uses its directory.
  const sim::Reduction whole = sim::Cluster({.seed = seed, .directory = directory, .only = arguments.only, .repairs = arguments.repairs}).everything();
  return sim::shrink(whole, [&](const sim::Reduction& reduction) {
    Arguments reduced = arguments;
    reduced.one = false;
    reduced.reduction = reduction;
    // With fewer members, the damage would spare no majority.
    return (!arguments.repairs || reduction.machines == whole.machines) && !run(reduced, seed, directory).violations.empty();
  });
}

void print_violations(const Arguments& arguments, std::uint64_t seed, const sim::Outcome& outcome, const sim::Reduction& reduction) {
  std::printf("seed %llu at commit %s:\n", static_cast<unsigned long long>(seed), commit().c_str());
  for (std::size_t i = 0; i < outcome.violations.size() && i < 5; ++i) std::printf("  %s\n", outcome.violations[i].c_str());
  std::string flags = (arguments.cluster ? " --cluster --seed " : " --seed ") + std::to_string(seed) + arguments.only_flags + reduction.flags();
  if (arguments.different_settings) flags += " --different-settings";
  if (arguments.damage) flags += " --damage";
  if (arguments.repairs) flags += " --repairs";
  if (arguments.combined) flags += " --combined";
  if (arguments.users) flags += " --users";
  if (arguments.large) flags += " --large";
  if (arguments.overload) flags += " --overload";
  if (arguments.slow_syncs) flags += " --slow-syncs";
  if (!arguments.bug_name.empty()) flags += " --bug " + arguments.bug_name;
  std::printf("  see it again: etcdpp_sim%s\n", flags.c_str());
  std::fflush(stdout);
}

/// Runs each seed in which a member installs a snapshot once for each disk call of the installation, at which the power fails.
/// It does so with as many seeds for each form of the database.
/// The member must come back with the old state or with the new one, and the cluster must go on as always.
int lose_power_in_installations(const Arguments& arguments, const std::string& directory) {
  std::map<transport::DatabaseForm, std::uint64_t> found{{transport::DatabaseForm::kBolt, 0}, {transport::DatabaseForm::kRows, 0}};
  const auto wanted = [&](const auto& item) { return item.second < arguments.installations; };
  std::uint64_t runs = 0, violations = 0;
  for (std::uint64_t seed = arguments.from; std::ranges::any_of(found, wanted); ++seed) {
    sim::FirstInstallation first;
    {
      sim::Cluster whole({.seed = seed, .directory = directory, .users = arguments.users});
      if (!whole.run().violations.empty()) continue;  // the campaigns report it
      first = whole.first_installation();
    }
    if (first.calls == 0 || found[first.form] == arguments.installations) continue;
    ++found[first.form];
    for (std::uint64_t call = 0; call < first.calls; ++call, ++runs) {
      const sim::Outcome outcome = sim::Cluster({.seed = seed, .directory = directory, .power_loss_in_installation = call, .users = arguments.users}).run();
      if (outcome.violations.empty()) continue;
      ++violations;
      std::printf("seed %llu, power lost at call %llu of the installation: %s\n", static_cast<unsigned long long>(seed), static_cast<unsigned long long>(call),
                  outcome.violations.front().c_str());
    }
    std::printf("seed %llu: an installation from %s with %llu disk calls\n", static_cast<unsigned long long>(seed),
                first.form == transport::DatabaseForm::kRows ? "rows" : "a bbolt file", static_cast<unsigned long long>(first.calls));
    std::fflush(stdout);
  }
  std::printf("%llu power losses in %llu installations, %llu with violations\n", static_cast<unsigned long long>(runs), static_cast<unsigned long long>(found.size() * arguments.installations),
              static_cast<unsigned long long>(violations));
  return violations == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const Arguments arguments = parse(argc, argv);
  const std::string home = test::campaign_home("sim");
  if (arguments.failover) return sim::compare_failovers(arguments.from, arguments.seeds, home) ? 0 : 1;
  if (arguments.installations != 0) return lose_power_in_installations(arguments, home);
  const auto began = std::chrono::steady_clock::now();
  const bool wants_bug = !arguments.bug_name.empty();
  decltype(sim::Outcome::counts) sums;
  std::uint64_t runs = 0, twice = 0, found = 0;
  bool unstable = false;
  for (std::uint64_t n = 0; n < arguments.seeds && found < (wants_bug ? 1 : 10); ++n) {
    const std::uint64_t seed = arguments.from + n * arguments.stride;
    const sim::Outcome outcome = run(arguments, seed, home);
    ++runs;
    if (sums.empty()) sums = outcome.counts;
    else
      for (std::size_t i = 0; i < sums.size(); ++i) sums[i].second += outcome.counts[i].second;
    if (!outcome.violations.empty()) {
      ++found;
      print_violations(arguments, seed, outcome, arguments.reduction);
      if (arguments.shrink && arguments.cluster) {
        const sim::Reduction reduction = smaller(arguments, seed, home);
        Arguments reduced = arguments;
        reduced.reduction = reduction;
        print_violations(arguments, seed, run(reduced, seed, home), reduction);
      }
    }
    if (arguments.verify_every != 0 && n % arguments.verify_every == 0) {
      ++twice;
      if (run(arguments, seed, home).hash != outcome.hash) {
        unstable = true;
        std::printf("seed %llu: the second run differs from the first\n", static_cast<unsigned long long>(seed));
      }
    }
  }
  const double took = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  std::printf("%llu seeds (%llu of them twice) in %.1f s:", static_cast<unsigned long long>(runs), static_cast<unsigned long long>(twice), took);
  for (const auto& [name, sum] : sums) std::printf(" %llu %.*s,", static_cast<unsigned long long>(sum), static_cast<int>(name.size()), name.data());
  std::printf(" %llu with violations\n", static_cast<unsigned long long>(found));
  if (wants_bug) {
    if (found > 0) std::printf("the bug was found after %llu seeds\n", static_cast<unsigned long long>(runs));
    return found > 0 ? 0 : 1;
  }
  return found == 0 && !unstable ? 0 : 1;
}
