#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>

#include "network.h"
#include "tuning.h"

namespace etcdpp::sim {

/// Something that disturbs a cluster for a while.
struct Fault {
  enum class Kind {
    kKill,         ///< the processes end
    kPowerLoss,    ///< some unsynced data is lost; within the disk call `detail`, or at once if it is 0
    kStop,         ///< the processes are stopped in an orderly way
    kFailingCall,  ///< the disk call `detail` fails with EIO
    kPause,        ///< the processes stand still, and continue later
    kSlowLog,      ///< syncs of the log take long
    kHungLog,      ///< the log waits for its disk
    /// One thing after the other: the log of a member hangs, and the leader `detail` is cut off. The first member may win
    /// the election, but then loses a part of the others, and is killed.
    kCascade,
    kSlowCommits,
    kHungCommits,
    kSlowRaft,  ///< the processor is busy
    kSlowApply, ///< an entry takes long to be applied
    kIsolated,  ///< nothing passes between these members and the others
    kDeaf,      ///< these members hear nothing from the others
    kMute,      ///< nobody hears these members
    kBridge,    ///< the cluster is in two halves, which hear only the machine `detail`
    kStorm,     ///< the network is slow and loses messages
    kClockSet,  ///< somebody sets the wall clock
    kAddMember, ///< no fault, but it happens at the worst moment; neither are the next three
    kPromoteMember,
    kRemoveMember,
    kMoveWatchers,  ///< clients that watch go on at another member
    /// One thing after the other: a member takes a snapshot of its own, which its slow database delays. It is cut off, gets
    /// a newer snapshot from another member, and only then finishes its own. It is killed soon afterwards.
    kOvertaken,
    kDamage,  ///< the processes end, and find the Damage `detail` when they start again
  };
  static constexpr std::size_t kKinds = 24;

  Kind kind{};
  base::Duration at{};
  base::Duration lasts{};
  MachineSet machines = 0;
  std::uint64_t detail = 0;
  /// The seed of everything that is random within this fault.
  std::uint64_t seed = 0;
};

std::string describe(const Fault& fault);
/// The connections that a fault of the network cuts.
Cut cut_of(const Fault& fault);

/// The first and the second connections that are cut in a cascade.
std::array<Cut, 2> cuts_of_cascade(const Fault& fault);

/// Decides the faults of a run: what happens, when, and to whom. A run has a few kinds of faults, and these often.
std::vector<Fault> plan_faults(base::Random& random, std::size_t machines, base::Duration length);

/// The kind with this name in describe().
std::optional<Fault::Kind> fault_named(std::string_view name);
/// Plans many long faults of these kinds, each for one machine. A bug that needs them then shows within a few runs.
std::vector<Fault> plan_only(std::span<const Fault::Kind> kinds, std::uint64_t seed, const ClusterTuning& tuning);

/// In one run in four, members often need snapshots from others. If they also take their own often, one of these is overtaken.
/// This has a generator of its own, so that the other runs are still those that found the known bugs.
void plan_snapshots(std::uint64_t seed, ClusterTuning& tuning, std::vector<Fault>& faults);

/// Turns a run into one with three or five members whose files are damaged, also during their repairs. In three runs of
/// four this spares a majority. The operator changes no members, so that it is known what a majority is.
void plan_damage(std::uint64_t seed, ClusterTuning& tuning, std::vector<Fault>& faults);

/// A fault of less than half of the voters, which must not keep the others from serving. It may concern nobody.
Fault plan_last_fault(base::Random& random, MachineSet voters);

}  // namespace etcdpp::sim
