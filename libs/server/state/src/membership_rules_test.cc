#include <etcdpp/state/membership_rules.h>

#include <set>

#include <doctest/doctest.h>

#include <etcdpp/state/errc.h>

using namespace etcdpp;
using namespace etcdpp::server;

namespace {

/// Members 1 to `voters`, of which all but `unstarted` are started.
Membership cluster_of(std::uint64_t voters, const std::set<std::uint64_t>& unstarted = {}) {
  Membership membership;
  for (std::uint64_t id = 1; id <= voters; ++id) {
    MemberRecord member;
    member.id = id;
    if (!unstarted.contains(id)) member.name = "m" + std::to_string(id);
    membership.load_member(std::move(member));
  }
  return membership;
}

/// Member 1 has been connected to these for a minute, and to nobody else.
Connections connected_to(const std::set<std::uint64_t>& ids, base::Duration since = std::chrono::minutes(1)) {
  const base::Instant now{std::chrono::hours(1)};
  return {.self = 1, .now = now, .active_since = [ids, now, since](raft::NodeId id) { return ids.contains(id) ? std::optional(now - since) : std::nullopt; }};
}

std::error_code code_of(const base::Result<>& result) { return result ? std::error_code() : result.error().code; }

}  // namespace

TEST_CASE("membership rules: a member may be added if the larger cluster has a majority") {
  CHECK(may_add(cluster_of(1), false, connected_to({})));
  CHECK(may_add(cluster_of(3), false, connected_to({2, 3})));
  CHECK(code_of(may_add(cluster_of(3), false, connected_to({2}))) == Errc::kUnhealthyCluster);
  CHECK(code_of(may_add(cluster_of(3), true, connected_to({2}))) == Errc::kUnhealthyCluster);
  CHECK(code_of(may_add(cluster_of(3), false, connected_to({2, 3}, std::chrono::seconds(4)))) == Errc::kUnhealthyCluster);
  // Two of three started members are no majority of four.
  CHECK(code_of(may_add(cluster_of(3, {3}), false, connected_to({2}))) == Errc::kNotEnoughStarted);
  CHECK(code_of(may_add(cluster_of(2, {2}), false, connected_to({}))) == Errc::kNotEnoughStarted);
}

TEST_CASE("membership rules: the last member stays, and a member that is down may go") {
  CHECK(code_of(may_remove(cluster_of(1), 1, connected_to({}))) == Errc::kNotEnoughStarted);
  CHECK(may_remove(cluster_of(3), 3, connected_to({2})));
  CHECK(may_remove(cluster_of(3), 3, connected_to({2, 3})));
  CHECK(code_of(may_remove(cluster_of(3), 2, connected_to({2}))) == Errc::kUnhealthyCluster);
  CHECK(code_of(may_remove(cluster_of(3, {3}), 2, connected_to({2}))) == Errc::kNotEnoughStarted);
}

TEST_CASE("membership rules: a learner always may go, and may vote if there is a majority with it") {
  Membership membership = cluster_of(2, {2});
  MemberRecord learner;
  learner.id = 9;
  learner.is_learner = true;
  membership.load_member(learner);
  CHECK(may_remove(membership, 9, connected_to({})));
  CHECK(may_promote(membership));
  CHECK(code_of(may_promote(cluster_of(3, {2, 3}))) == Errc::kNotEnoughStarted);
}

TEST_CASE("membership rules: the entry that adds a learner carries the limit of its proposer") {
  etcdpp::server::MemberRecord record;
  record.id = 7;
  record.peer_urls = {"http://m7:2380"};
  CHECK(etcdpp::server::addition_json(record, 3) == member_json(record));
  record.is_learner = true;
  CHECK(etcdpp::server::learner_limit_in(etcdpp::server::addition_json(record, 3)) == 3);
  CHECK(member_json(etcdpp::server::parse_member_json(etcdpp::server::addition_json(record, 3))->member) == member_json(record));
  for (const std::string& other : {member_json(record), std::string("["), std::string(R"({"maxLearners":-1})")}) CHECK(!etcdpp::server::learner_limit_in(other));
}
