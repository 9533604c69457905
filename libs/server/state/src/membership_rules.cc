#include <etcdpp/state/membership_rules.h>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

/// How long a connection must have lasted to count.
constexpr base::Duration kHealthInterval = std::chrono::seconds(5);

std::size_t majority_of(std::size_t voters) { return voters / 2 + 1; }

struct Voters {
  std::size_t all = 0;
  std::size_t started = 0;  ///< have published themselves once
};

/// The voters, without `left_out`.
Voters count_voters(const Membership& membership, raft::NodeId left_out = raft::kNone) {
  Voters voters;
  for (const auto& [id, member] : membership.members()) {
    if (member.is_learner || id == left_out) continue;
    ++voters.all;
    if (member.started()) ++voters.started;
  }
  return voters;
}

std::size_t count_connected(const Membership& membership, const Connections& connections) {
  std::size_t connected = 0;
  for (const auto& [id, member] : membership.members()) {
    if (member.is_learner) continue;
    const auto since = connections.active_since(id);
    if (id == connections.self || (since && *since <= connections.now - kHealthInterval)) ++connected;
  }
  return connected;
}

}  // namespace

base::Result<> may_add(const Membership& membership, bool learner, const Connections& connections) {
  const Voters voters = count_voters(membership);
  const std::size_t wanted = majority_of(voters.all + 1);
  // A single member may get a second one, although the two need each other then.
  if (voters.all == 1 && voters.started == 1) return {};
  if (!learner && voters.started < wanted) return base::Error(Errc::kNotEnoughStarted);
  if (voters.all != 1 && count_connected(membership, connections) < wanted) return base::Error(Errc::kUnhealthyCluster);
  return {};
}

base::Result<> may_promote(const Membership& membership) {
  const Voters voters = count_voters(membership);
  // The learner counts as started, because it follows the log.
  if (voters.started + 1 < majority_of(voters.all + 1)) return base::Error(Errc::kNotEnoughStarted);
  return {};
}

base::Result<> may_remove(const Membership& membership, raft::NodeId id, const Connections& connections) {
  const MemberRecord* const member = membership.find(id);
  if (member && member->is_learner) return {};
  const Voters others = count_voters(membership, id);
  if (others.started < majority_of(others.all)) return base::Error(Errc::kNotEnoughStarted);
  if (id != connections.self && !connections.active_since(id)) return {};  // it is no part of the majority that works now
  if (count_connected(membership, connections) < majority_of(others.all) + 1) return base::Error(Errc::kUnhealthyCluster);
  return {};
}

std::string addition_json(const MemberRecord& member, std::size_t max_learners) {
  std::string json = member_json(member);
  if (member.is_learner) json.insert(json.size() - 1, fmt::format(R"(,"maxLearners":{})", max_learners));
  return json;
}

std::optional<std::size_t> learner_limit_in(std::string_view context) {
  const auto parsed = nlohmann::json::parse(context, nullptr, false);
  const auto limit = parsed.find("maxLearners");
  if (limit == parsed.end() || !limit->is_number_unsigned()) return std::nullopt;
  return limit->get<std::size_t>();
}

base::Result<> may_start(std::int64_t learners, std::int64_t max_learners) {
  if (learners <= max_learners) return {};
  return base::Error(Errc::kMembershipTooManyLearners,
                     fmt::format("the cluster has {} learners, and --max-learners is {}; give all members the same --max-learners", learners, max_learners));
}

}  // namespace etcdpp::server
