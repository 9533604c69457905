#include <etcdpp/peering/repair_rules.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/human_bytes.h>

namespace etcdpp::server {

namespace {

bool needs_donor(repair::Action action) {
  return action != repair::Action::kReplay && action != repair::Action::kRewriteLog;
}

bool counts_towards_quorum(const PeerHealth& peer, const RepairSituation& situation) {
  // An older release that is damaged stops only if the sound voters form a quorum, so it need not claim a turn.
  const bool damage_is_tolerable =
      peer.files == PeerHealth::Files::kDamaged && situation.action != repair::Action::kRefuse;
  if (peer.files != PeerHealth::Files::kSound && !damage_is_tolerable) return false;
  // A lagging peer may need a snapshot that none of the remaining members can send.
  return !peer.details || (peer.details->can_vote && peer.details->applied >= situation.recent_index);
}

std::string quorum_obstacle(const RepairSituation& situation) {
  std::size_t available = 0;
  for (const auto& [id, peer] : situation.other_voters) {
    if (peer.files == PeerHealth::Files::kRefilling && needs_donor(situation.action))
      return fmt::format("member {:x} is refilling", id);
    if (counts_towards_quorum(peer, situation)) ++available;
  }
  const std::size_t quorum = (situation.other_voters.size() + (situation.is_voter ? 1 : 0)) / 2 + 1;
  if (available >= quorum) return {};
  return fmt::format("a quorum needs {} other voters that respond and have caught up, but has {}", quorum, available);
}

std::string space_obstacle(const RepairSituation& situation) {
  if (situation.action == repair::Action::kRefuse) return {};
  std::uint64_t database = situation.action == repair::Action::kRewriteLog ? 0 : situation.database_bytes;
  const std::uint64_t wal = situation.action == repair::Action::kReplay ? 0 : situation.wal_bytes;
  for (const auto& [id, peer] : situation.other_voters) {
    if (!needs_donor(situation.action) || !peer.can_donate()) continue;
    // Any donor may become the leader. etcd sends a bbolt file, which stays on disk until it is converted.
    database = std::max(database, peer.details ? peer.details->database_bytes : 2 * situation.database_bytes);
  }
  const auto shortage = [](const char* directory, std::uint64_t needed) {
    return fmt::format("the repair needs {} of free disk space in the {} directory", base::human_bytes(needed),
                       directory);
  };
  if (situation.free_wal_bytes && *situation.free_wal_bytes < wal) return shortage("WAL", wal);
  const std::uint64_t total = database + (situation.free_wal_bytes ? 0 : wal);
  return situation.free_bytes < total ? shortage("data", total) : std::string();
}

bool lists_member(const PeerHealth& peer, raft::NodeId id) {
  return std::ranges::count(peer.members, id, &MemberRecord::id) != 0;
}

/// A refilling voter does not count, because its floor may forbid it to vote.
bool others_form_quorum(const std::vector<PeerHealth>& peers, const std::vector<MemberRecord>& members,
                        raft::NodeId self) {
  const auto votes = [&](const MemberRecord& member) {
    return !member.is_learner && member.id != self && std::ranges::any_of(peers, [&](const PeerHealth& peer) {
      return peer.id == member.id && (peer.details ? peer.details->can_vote : peer.files == PeerHealth::Files::kSound);
    });
  };
  return std::ranges::count_if(members, votes) > std::ranges::count(members, false, &MemberRecord::is_learner) / 2;
}

}  // namespace

RepairTurn decide_turn(const RepairSituation& situation) {
  ETCDPP_ASSERT(!situation.other_voters.contains(situation.self), "a member does not count on itself");
  // A refilling member serves nobody, and its membership may be an old one.
  if (situation.is_refilling) return {.claim = true};
  if (std::string obstacle = space_obstacle(situation); !obstacle.empty()) return {std::move(obstacle)};
  if (situation.other_voters.empty() && !needs_donor(situation.action)) return {.claim = true};
  if (std::string obstacle = quorum_obstacle(situation); !obstacle.empty()) return {std::move(obstacle)};

  const bool verify = needs_donor(situation.action);
  bool has_donor = false, has_verified_donor = false;
  for (const auto& [id, peer] : situation.other_voters) {
    if (!peer.can_donate() || !counts_towards_quorum(peer, situation)) continue;
    has_donor = true;
    // etcd and older releases cannot verify on request. Their HashKV would end the process if it met corruption.
    has_verified_donor = has_verified_donor || !peer.details || peer.details->verified;
  }
  if (verify && !has_donor) return {"no other voter has an intact database"};
  if (verify && !has_verified_donor) return {"the other voters are verifying their databases", false, verify};

  for (const auto& [id, peer] : situation.other_voters)  // in the order of their IDs
    if (peer.details && peer.details->claims_turn)
      return {fmt::format("member {:x} is about to stop for a repair", id), situation.self < id, verify};
  return {situation.claimed_turn ? "" : "it is announcing the repair to the other voters", true, verify};
}

bool proves_removal(const std::vector<PeerHealth>& peers, raft::NodeId self, std::size_t voters) {
  std::size_t denials = 0;
  std::optional<raft::Index> denied_by_leader_at, listed_at;
  for (const PeerHealth& peer : peers) {
    if (peer.members.empty() || peer.files == PeerHealth::Files::kRefilling) continue;
    if (lists_member(peer, self)) {
      listed_at = std::max(listed_at.value_or(0), peer.details ? peer.details->applied : 0);
      continue;
    }
    ++denials;
    if (peer.details && peer.details->leads) denied_by_leader_at = peer.details->applied;
  }
  // A leader that was just deposed is behind its successor.
  if (denied_by_leader_at) return *denied_by_leader_at >= listed_at.value_or(0);
  return !listed_at && denials > std::max<std::size_t>(voters, 2) / 2;
}

const PeerHealth* choose_donor(const std::vector<PeerHealth>& peers, raft::NodeId self, const raft::Floor& floor) {
  const auto applied = [](const PeerHealth& of) { return of.details ? of.details->applied : 0; };
  const PeerHealth* best = nullptr;
  for (const PeerHealth& peer : peers) {
    if (!peer.can_donate() || !lists_member(peer, self)) continue;
    const bool reaches_floor = peer.details && floor.reached_by(peer.details->last_term, peer.details->last_index);
    if (!reaches_floor && !others_form_quorum(peers, peer.members, self)) continue;
    if (best == nullptr || applied(peer) > applied(*best)) best = &peer;
  }
  return best;
}

raft::NodeId next_donor(const raft::Status& leader) {
  raft::NodeId lowest = raft::kNone;
  for (const raft::ProgressStatus& follower : leader.progress) {
    const bool replicates = follower.state == raft::ProgressState::kReplicate && !follower.inflight_full;
    if (follower.id == leader.id || follower.is_learner || !replicates) continue;
    if (follower.id > leader.id) return follower.id;
    if (lowest == raft::kNone) lowest = follower.id;
  }
  return lowest;
}

}  // namespace etcdpp::server
