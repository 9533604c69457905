#pragma once

#include <memory>
#include <vector>

#include "machine.h"
#include "world.h"

namespace etcdpp::sim {

/// From now on, each running member compares its state sums with those of the others every few seconds, as the daemon
/// does (server::StateComparison). No member of a run diverges, so every finding is a violation.
void watch_states(World& world, const std::vector<std::unique_ptr<Machine>>& machines);

}  // namespace etcdpp::sim
