#pragma once

#include <chrono>

#include <etcdpp/base/clock.h>

namespace etcdpp::transport {

/// How often a member probes its peers, and asks them its other periodic questions.
inline constexpr base::Duration kPeerCheckInterval = std::chrono::milliseconds(3500);

/// When the next periodic question is due, which is after `now` and within one interval. All callers in a process get
/// the same times, so their questions leave together, and an idle peer wakes once for all of them.
inline base::Instant next_peer_check(base::Instant now) {
  return now - now.time_since_epoch() % kPeerCheckInterval + kPeerCheckInterval;
}

}  // namespace etcdpp::transport
