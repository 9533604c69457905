#pragma once

#include <string>

#include "faults.h"
#include "replay.h"
#include "world.h"

namespace etcdpp::sim {

/// Judges a run that has ended without a quorum, and ends its members. `replay` has all committed entries, and
/// `directory` is that of the run.
///
/// The program `etcdppctl`, from the folder of the simulator, runs `recover` on copies of all data directories. It must
/// return every committed write, unless damage has taken entries from a majority of the `voters`. Repairs checks that
/// no files were set aside while nobody could be elected.
void judge_lost_quorum(World& world, MachineSet voters, const Replay& replay, const std::string& directory);

}  // namespace etcdpp::sim
