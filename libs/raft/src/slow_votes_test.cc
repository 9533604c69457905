// Elections with Config::vote_requests_wait_for_disk, on disks that need longer than an election timeout for a vote.
#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include <doctest/doctest.h>

#include "test_cluster.h"

namespace etcdpp::raft {
namespace {

/// The ticks that a new cluster needs for its first leader, or a large number. Each write takes `write_ticks[id - 1]`.
int ticks_until_leader(const std::vector<int>& write_ticks, bool pre_vote, std::uint64_t seed) {
  constexpr int kNever = 1000;
  test::Cluster cluster(true);
  cluster.configure = [&](Config& config) {
    config.vote_requests_wait_for_disk = true;
    config.pre_vote = pre_vote;
    config.seed = seed * 10 + config.id;
  };
  std::vector<Peer> all;
  for (NodeId id = 1; id <= write_ticks.size(); ++id) all.push_back({.id = id});
  for (const Peer& peer : all) cluster.add(peer.id, all);
  cluster.settle();
  for (const Peer& peer : all) cluster[peer.id].write_ticks = write_ticks[peer.id - 1];
  for (int ticks = 1; ticks < kNever; ++ticks) {
    cluster.tick();
    const NodeId leader = cluster.leader();
    if (leader != kNone && cluster[leader].node->committed() > all.size()) return ticks;
  }
  return kNever;
}

TEST_CASE("slow votes: a leader commits soon, whichever disks are slow") {
  for (const std::vector<int>& write_ticks : std::vector<std::vector<int>>{
           {60}, {0, 30}, {21, 21, 21}, {0, 45, 45}, {0, 0, 60}, {30, 30, 30, 30, 30}, {0, 0, 30, 45, 60}}) {
    const int slowest = std::ranges::max(write_ticks);
    for (const bool pre_vote : {true, false}) {
      for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        CAPTURE(write_ticks.size());
        CAPTURE(slowest);
        CAPTURE(pre_vote);
        CAPTURE(seed);
        CHECK(ticks_until_leader(write_ticks, pre_vote, seed) <= 20 + 12 * slowest);
      }
    }
  }
}

TEST_CASE("slow votes: a vote counts after its candidate has timed out") {
  test::Cluster cluster(true);
  cluster.configure = [](Config& config) { config.vote_requests_wait_for_disk = true; };
  for (const NodeId id : {1U, 2U}) cluster.add(id, {{.id = 1}, {.id = 2}});
  cluster.settle();
  cluster[2].write_ticks = 50;
  cluster[1].node->campaign();
  cluster.settle();
  const Term term = cluster[1].node->term();
  cluster.tick(40);
  CHECK(cluster[1].node->soft_state().role == Role::kPreCandidate);
  cluster.tick(15);
  CHECK(cluster.leader() == 1);
  CHECK(cluster[1].node->term() == term);
}

}  // namespace
}  // namespace etcdpp::raft
