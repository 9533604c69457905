#pragma once

#include <cstdint>
#include <string>

#include "bug.h"
#include "outcome.h"

namespace etcdpp::sim {

/// Runs a cluster through two or three overlapping faults that cause or disturb repairs (`--combined`, see
/// tests/sim/README.md). `directory` is for the real files of the databases.
Outcome run_combined_faults(std::uint64_t seed, const std::string& directory, bool print, Bug bug);

}  // namespace etcdpp::sim
