#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/config/config.h>
#include <etcdpp/member/member.h>

#include "clients.h"
#include "disk.h"
#include "durable_log.h"
#include "executor.h"
#include "history.h"
#include "outcome.h"
#include "trace.h"
#include "tuning.h"
#include "watchers.h"

namespace etcdpp::sim {

/// One run of a whole member from a seed, in one thread. It consists of several lives, which end by a power loss, a
/// kill or a stop, while clients send requests. After each start, everything that was promised must be there.
class Simulation {
 public:
  struct Options {
    std::uint64_t seed = 0;
    /// The directory for the real file of the database. It belongs to this run, which deletes it at its end.
    std::string directory;
    bool print = false;
    Bug bug = Bug::kNone;
    /// See Tuning::users.
    bool users = false;
    /// The log is damaged before some starts, and values contain copies of it.
    bool damage = false;
    /// See Tuning::large.
    bool large = false;
    /// See Tuning::overload.
    bool overload = false;
  };
  explicit Simulation(const Options& options);
  ~Simulation();
  Outcome run();

 private:
  /// A refusal is a violation, unless the disk has failed or `may_refuse` is set.
  bool open(bool may_refuse = false);
  /// Damages the log first. If the member refuses it, the damage is undone, and the member is started again.
  bool open_damaged();
  /// Returns true when the member serves clients and has passed the checks.
  bool recover();
  void serve(const Life& life);
  void settle();
  void insert_bug();
  void die(const Life& life);
  /// Does one step of one loop. Returns false when this life is over.
  bool step(const Life& life, bool asking);
  void step_loop(unsigned which);
  void advance(base::Duration by);
  bool alive();
  void check();
  void defragment();
  void observe_leases();
  void violate(std::string what);

  const Options options_;
  Trace trace_;
  base::Random random_;
  Tuning tuning_;
  base::ManualClock clock_;
  base::Instant next_tick_{};
  Disk disk_;
  config::Config config_;
  std::unique_ptr<base::Logger> logger_;
  Executor executor_;
  History history_;
  DurableLog log_;
  Clients clients_;
  Watchers watchers_;
  std::unique_ptr<server::Member> member_;
  std::vector<lease::LeaseId> leases_;
  std::size_t answers_before_step_ = 0;
  std::vector<std::string> violations_;
  std::uint64_t lives_ = 0;
  std::uint64_t recoveries_ = 0;
  std::uint64_t defragmentations_ = 0;
  std::uint64_t damaged_logs_ = 0;
  std::uint64_t refused_logs_ = 0;
};

}  // namespace etcdpp::sim
