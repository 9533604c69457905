#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/random.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/member/member.h>
#include <etcdpp/peering/peer_health.h>

#include "disk.h"
#include "file_damage.h"
#include "replacement.h"
#include "tuning.h"
#include "world.h"

namespace etcdpp::sim {

/// The damage to the files of one machine, and what etcdppd does about it around Member::open(). The product examines,
/// decides and repairs. A repair of a member whose files the simulator has not damaged is a violation.
///
/// Damage takes effect at the next start, as if the page cache had hidden it until then.
class Repairs {
 public:
  struct Blow {
    Damage damage{};
    /// The member has found it while it was running, as a scrub does.
    bool found = false;
    std::uint64_t seed = 0;
  };
  using Opened = base::Result<std::unique_ptr<server::Member>>;
  using Open = std::function<Opened(const std::optional<server::Joining>&)>;

  Repairs(World& world, Disk& disk, server::RepairOptions options, std::optional<server::Joining> joining, Bug bug)
      : world_(world), disk_(disk), options_(options), bug_(bug), joining_(std::move(joining)) {}

  /// Set by runs in which members are damaged while they serve, and coordinate their repairs (combined/).
  struct Hooks {
    std::function<void()> before_start;
    std::function<bool()> may_send_snapshot;
    std::function<server::PeerHealth(bool verify)> health;
  };
  std::optional<Hooks> hooks;
  /// The caller has damaged the files itself.
  void note_damage() { damaged_ = true; }
  /// Passes a finding of the running member to its next start.
  void pass_on(repair::Finding finding) { finding_ = std::move(finding); }
  const server::RepairOptions& options() const { return options_; }

  /// Keeps copies of the files from now on, for outdated sectors and directories.
  void expect_damage() { expects_damage_ = true; }
  void add(Blow blow) { blows_.push_back(blow); }
  /// Damages the files. Call it between the restart of the disk and that of the process.
  void strike();
  /// Opens the member, and repairs it if necessary.
  Opened open(const Open& open_member);
  /// Call it on each tick of the running member. Returns false if the process must end now.
  bool tick(server::Member& member);
  /// Interrupts some refills: the leader's first entries arrive without the rest, as if its messages were smaller, and
  /// then the member does not hear it for a while. Returns false if the message is lost.
  bool lets_in(raft::Message& message, const raft::RawNode& raft);
  /// Returns false if damage does not explain why the running member has failed.
  bool explains(const base::Error& failure);

  /// Whether damage may be the reason why the member does not open.
  bool damaged() const { return damaged_ || awaits_id(); }
  /// The member runs on an older directory, and has not noticed. Its promises would be void, so nobody hears it.
  bool rolled_back() const { return rolled_back_at_.has_value(); }
  /// Damage has hit its WAL, or a database that its WAL cannot rebuild, and it has not caught up since.
  bool has_lost_entries() const;
  const FileDamage& files() const { return files_; }
  /// Whether nothing is left to damage or to replace.
  bool idle() const { return blows_.empty() && !rolled_back() && !replacement_; }

 private:
  void strike(const Blow& blow);
  /// An error means that the member stays down for now.
  base::Result<> follow(const server::RepairPlan& plan);
  bool has_donor(const server::RepairPlan& plan) const;
  /// The simulator's own answer to the question that server::choose_donor() decides.
  bool could_elect(const server::RepairPlan& plan) const;
  void ask_for_new_id();
  void keep_asking(std::uint64_t replacement);
  bool awaits_id() const { return replacement_ && replacement_->request().new_id == raft::kNone; }

  World& world_;
  Disk& disk_;
  const server::RepairOptions options_;
  const Bug bug_;
  std::optional<server::Joining> joining_;
  /// The ids with which the member has last run. Nothing until it has run, also after it has given up an id.
  std::optional<server::Joining> identity_;
  FileDamage files_{options_.config};

  bool expects_damage_ = false;
  std::uint64_t ticks_ = 0;
  std::vector<Blow> blows_;
  bool damaged_ = false;
  /// Decides about the interruption of the next refill, if there is to be one.
  std::optional<base::Random> interruption_;
  base::Instant hears_leader_at_{};
  std::optional<base::Instant> rolled_back_at_;
  std::optional<repair::Finding> finding_;
  std::optional<Replacement> replacement_;
  std::uint64_t replacements_ = 0;
  /// The plan for a new id, until all old files are set aside.
  std::optional<server::RepairPlan> leaving_;
};

}  // namespace etcdpp::sim
