#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/random.h>

#include "faults.h"
#include "machine.h"
#include "operator.h"
#include "outcome.h"
#include "reduction.h"
#include "tuning.h"
#include "world.h"

namespace etcdpp::sim {

/// One run of a cluster of whole members from a seed, in one thread.
///
/// First there are faults of all kinds, while clients of all members send requests. Then the faults end for a majority,
/// which must serve again within a bounded time, whatever happens to the others. Then they end for everybody. At the end,
/// all members must have the same state, and everything that anybody was told must be true.
class Cluster {
 public:
  struct Options {
    std::uint64_t seed = 0;
    /// The directory for the real files of the databases. It belongs to this run, which deletes it at its end.
    std::string directory;
    bool print = false;
    Bug bug = Bug::kNone;
    Reduction reduction{};
    /// See FirstInstallation.
    std::optional<std::uint64_t> power_loss_in_installation{};
    /// Each member gets settings of its own at each start (member_settings.h).
    bool different_settings = false;
    /// See Tuning::users.
    bool users = false;
    /// If there are any, the run has only these kinds of faults (plan_only).
    std::vector<Fault::Kind> only{};
    /// Files are damaged, and the members repair themselves (plan_damage).
    bool repairs = false;
    /// See Tuning::large.
    bool large = false;
    /// See Tuning::overload.
    bool overload = false;
    /// The syncs of the WAL and the promises take up to an election timeout, at some members or at all.
    bool slow_syncs = false;
  };
  explicit Cluster(const Options& options);
  ~Cluster();
  Outcome run();
  const FirstInstallation& first_installation() const { return world_.first_installation; }

  /// The whole run, as shrink() needs it.
  Reduction everything() const;

 private:
  void build(std::optional<server::Joining> joining);
  /// The number of a machine whose member believes that it leads; 0 if there is none.
  std::size_t leader() const;
  void begin(Fault& fault);
  void end(const Fault& fault);
  template <typename Do>
  void each(MachineSet machines, Do&& act);
  /// Lets time pass until `done`, or until it is too late. Returns whether it was done in time.
  template <typename Done>
  bool pass(base::Duration longest, Done&& done);
  /// The names of those that have not answered any request since then that needed a majority.
  std::string silent(MachineSet machines, base::Instant since);
  void demand_service(MachineSet machines);
  void slow_down_syncs();
  /// Ends the leader while the disks are slow, and demands another one that commits a client's write.
  void demand_failover();
  /// What keeps the cluster from being at rest. Empty if nothing does.
  std::string unsettled();
  /// Returns false if the damaged members do not all come back.
  bool await_repairs();
  void settle();
  /// `settled` is false if some members are still damaged. Then only what the clients were told is checked.
  void check(bool settled);

  const Options options_;
  base::Random random_;
  ClusterTuning tuning_;
  World world_;
  std::string initial_cluster_;
  std::vector<std::unique_ptr<Machine>> machines_;
  Operator operator_;
  std::vector<Fault> faults_;
  base::Duration slowest_sync_{};
};

}  // namespace etcdpp::sim
