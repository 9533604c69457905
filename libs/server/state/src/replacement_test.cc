#include <etcdpp/state/replacement.h>

#include <doctest/doctest.h>

#include <set>

#include <etcdpp/base/random.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {
namespace {

/// A cluster whose leader is member 1, and whose member 3 has lost its directory.
struct Replacing {
  explicit Replacing(raft::NodeId voters) {
    for (raft::NodeId id = 1; id <= voters; ++id) members[id] = {id, {"http://m" + std::to_string(id)}, false, "m", {}};
  }
  base::Result<ReplacementStep> step() const {
    Membership membership;
    for (const auto& [id, member] : members) membership.load_member(member);
    for (const raft::NodeId id : removed) membership.load_removed(id);
    const auto active_since = [this](raft::NodeId id) {
      return silent.contains(id) ? std::nullopt : std::optional(base::Instant{});
    };
    return next_replacement_step(membership, request, {1, base::Instant(std::chrono::hours(1)), active_since}, 1);
  }
  std::error_code refusal() const { return step() ? std::error_code() : step().error().code; }

  std::map<raft::NodeId, MemberRecord> members;
  std::set<raft::NodeId> removed;
  std::set<raft::NodeId> silent{3};
  ReplacementRequest request{.cluster_id = 7, .old_id = 3, .peer_urls = {"http://m3"}, .votes = true};
};

TEST_CASE("replacement: a member is removed, added as a learner, and promoted when it has started") {
  using enum ReplacementStep::Kind;
  Replacing cluster(3);
  CHECK(cluster.step().value() == ReplacementStep{kRemove, 3});
  cluster.members.erase(3);
  cluster.removed.insert(3);
  CHECK(cluster.step().value() == ReplacementStep{kAdd});
  cluster.members[9] = {9, {"http://m3"}, true, "", {}};
  CHECK(cluster.step().value() == ReplacementStep{kJoin, 9});
  const ReplacementRequest earlier = cluster.request;
  cluster.request.new_id = 9;
  CHECK(cluster.refusal() == Errc::kLearnerNotReady);
  cluster.members[9].name = "m";
  CHECK(cluster.step().value() == ReplacementStep{kPromote, 9});
  cluster.request.votes = false;
  CHECK(cluster.step().value() == ReplacementStep{kDone, 9});
  cluster.request.votes = true;
  cluster.members[9].is_learner = false;
  CHECK(cluster.step().value() == ReplacementStep{kDone, 9});
  // A late request does not touch the new member.
  cluster.request = earlier;
  CHECK(cluster.refusal() == Errc::kMembershipPeerUrlExists);
}

TEST_CASE("replacement: nobody is removed for another address, or if the learner could not be added") {
  Replacing cluster(5);
  for (const raft::NodeId other : {2, 99}) {
    cluster.request.old_id = other;
    CHECK(cluster.refusal() == Errc::kMembershipIdNotFound);
  }
  cluster.request.old_id = 3;
  cluster.silent = {3, 4};
  CHECK(cluster.step());
  cluster.silent = {3, 4, 5};
  CHECK(cluster.refusal() == Errc::kUnhealthyCluster);
  cluster.silent = {3};
  cluster.members[5].is_learner = true;
  CHECK(cluster.refusal() == Errc::kMembershipTooManyLearners);
  cluster.request.new_id = 5;
  CHECK(cluster.refusal() == Errc::kMembershipIdNotFound);
}

TEST_CASE("replacement: a request survives its encoding, and a changed text is a request or nothing") {
  const ReplacementRequest request{~std::uint64_t{0}, 2, 3, {"http://a:1", "https://b:2"}, true};
  CHECK(decode_replacement(encode_replacement(request)) == request);
  CHECK_FALSE(decode_replacement(std::string(16'000, '[')));
  base::Random random(1);
  for (int i = 0; i < 1'000; ++i) {
    std::string text = encode_replacement(request);
    text[random.below(text.size())] = static_cast<char>(random.next());
    if (const auto other = decode_replacement(text)) CHECK(decode_replacement(encode_replacement(*other)) == other);
  }
}

}  // namespace
}  // namespace etcdpp::server
