#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/random.h>
#include <etcdpp/peering/repair_rules.h>

#include "machine.h"

namespace etcdpp::sim {

/// Damages the two disks of a machine, and stands in for the scrub and the RepairMonitor of its member. The product's
/// plan_repair(), decide_turn() and choose_donor() make the decisions.
class DamagedMember {
 public:
  DamagedMember(World& world, std::size_t number, std::uint64_t seed, Bug bug);

  /// Corrupts data that no client reads. Verifications and transfers fail from now on; the file changes before the
  /// next start.
  void corrupt_database();
  /// Flips a bit in a sealed part of the WAL.
  void corrupt_wal();
  /// Replaces one disk with an empty one, at most once.
  void swap_disk();
  /// Replaces both disks with older copies.
  void roll_back();
  /// Ends the process now, or cuts the power at a random disk call of its current or next run.
  void interrupt();
  /// Lets the member find its damage.
  void scrub();
  /// Updates the state below. Returns true if a fault has just left the member down with damaged files.
  bool observe();

  Machine& machine() const { return machine_; }
  /// It has stopped for a repair by its own choice, and does not serve again yet.
  bool in_chosen_repair() const { return chosen_; }
  bool in_repair() const { return chosen_ || forced_; }
  bool has_intact_database() const { return !database_corrupt_; }
  bool is_healthy() const { return serves() && !database_corrupt_ && !wal_corrupt_; }
  std::uint64_t chosen_repairs() const { return chosen_repairs_; }

 private:
  /// What the process forgets when it ends.
  struct Monitor {
    std::optional<repair::Finding::Kind> finding{};
    std::optional<repair::Action> action{};
    base::Instant plan_expires{};
    bool confirmed = false;
    raft::Index recent_index = 0;
    server::RepairTurn turn{};
    base::Instant verified_until{};
    base::Instant next_transfer{};
  };

  bool serves() const;
  void before_start();
  void force_out();
  bool may_send_snapshot();
  server::PeerHealth health(bool verify);
  void plan();
  void poll();
  void decide(const server::RepairSituation& situation);
  void confirm();

  World& world_;
  const std::size_t number_;
  Machine& machine_;
  base::Random random_;
  const Bug bug_;
  Monitor monitor_;
  bool database_corrupt_ = false;
  bool wal_corrupt_ = false;
  bool interrupts_start_ = false;
  bool swapped_ = false;
  std::string directory_to_empty_;
  bool stopped_itself_ = false;
  bool chosen_ = false;
  bool forced_ = false;
  bool newly_forced_ = false;
  std::uint64_t chosen_repairs_ = 0;
};

}  // namespace etcdpp::sim
