#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace etcdpp::net {

/// How often a guard has closed a connection. Guards enforce the Limits of a listener, and refuse what is malformed.
struct GuardCount {
  std::string_view reason;  ///< such as "too_many_pings", as in the listener's log line
  std::uint64_t closed = 0;
};

// These functions count for all listeners of the process, and can be called from any thread.

/// One count for each guard, also if it is 0.
std::vector<GuardCount> guard_counts();
/// The number of connections that were read more slowly at some time, because they cancelled too many calls.
std::uint64_t slowed_connections();

}  // namespace etcdpp::net
