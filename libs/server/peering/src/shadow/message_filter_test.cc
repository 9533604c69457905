#include <etcdpp/peering/shadow/message_filter.h>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

/// How many snapshots a leader sends in an hour, if it sends one after each heartbeat response and all of them fail.
int failed_snapshots_per_hour(ShadowMessageFilter& filter, base::Instant& now) {
  int snapshots = 0;
  for (int second = 0; second < 3600; ++second) {
    now += std::chrono::seconds(1);
    if (!filter.admits_outgoing({.type = raft::MessageType::kHeartbeatResp}, false, now)) continue;
    CHECK(filter.admits_incoming({.type = raft::MessageType::kSnap, .term = 2}, 2, now));
    ++snapshots;
  }
  return snapshots;
}

TEST_CASE("shadow: a leader of an older term is ignored instead of deposed") {
  ShadowMessageFilter filter;
  CHECK_FALSE(filter.admits_incoming({.type = raft::MessageType::kHeartbeat, .term = 4}, 5, {}));
  CHECK(filter.admits_incoming({.type = raft::MessageType::kHeartbeat, .term = 5}, 5, {}));
  CHECK(filter.admits_incoming({.type = raft::MessageType::kApp, .term = 6}, 5, {}));
}

TEST_CASE("shadow: failing snapshots are retried with a backoff, which an acknowledgement ends") {
  ShadowMessageFilter filter;
  base::Instant now{};
  CHECK(failed_snapshots_per_hour(filter, now) == 20);
  CHECK(failed_snapshots_per_hour(filter, now) == 12);
  CHECK(filter.admits_outgoing({.type = raft::MessageType::kAppResp, .reject = true}, false, now));
  CHECK_FALSE(filter.admits_outgoing({.type = raft::MessageType::kHeartbeatResp}, false, now));
  CHECK(filter.admits_outgoing({.type = raft::MessageType::kAppResp}, false, now));
  CHECK(failed_snapshots_per_hour(filter, now) == 20);
}

TEST_CASE("shadow: heartbeats are rarely answered while the disk is full") {
  ShadowMessageFilter filter;
  const raft::Message response{.type = raft::MessageType::kHeartbeatResp};
  const base::Instant now = base::Instant{} + std::chrono::hours(1);
  CHECK(filter.admits_outgoing(response, true, now));
  CHECK_FALSE(filter.admits_outgoing(response, true, now + std::chrono::seconds(9)));
  CHECK(filter.admits_outgoing(response, true, now + std::chrono::seconds(10)));
  CHECK(filter.admits_outgoing(response, false, now + std::chrono::seconds(11)));
}

}  // namespace
}  // namespace etcdpp::server
