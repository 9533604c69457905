#pragma once

#include <chrono>
#include <cstdint>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/config/config.h>

namespace etcdpp::sim {

/// Gives a member other legal values for the settings in which the members of a cluster may differ, as an operator does
/// at a restart. None of them may change what an entry does to the keys, the leases or the members.
void choose_settings(base::Random& random, config::Config& config);

/// Each heartbeat interval that it chooses is a multiple of this.
inline constexpr base::Duration kShortestHeartbeat = std::chrono::milliseconds(50);
inline constexpr base::Duration kLongestElection = std::chrono::seconds(3);
/// A member with that election timeout grants no lease for less than this number of seconds.
inline constexpr std::int64_t kLongestShortestLease = 5;

}  // namespace etcdpp::sim
