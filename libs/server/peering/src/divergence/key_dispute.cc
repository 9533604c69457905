#include <etcdpp/peering/key_dispute.h>

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace etcdpp::server {

namespace {

/// The largest group of other voters with equal keys at the common revision.
std::vector<raft::NodeId> largest_agreement(const KeyDispute& dispute) {
  std::map<std::pair<std::int64_t, std::uint32_t>, std::vector<raft::NodeId>> groups;
  std::vector<raft::NodeId> largest;
  for (const auto& [id, hash] : dispute.common) {
    std::vector<raft::NodeId>& group = groups[{hash.of_keys.compact_revision, hash.of_keys.hash}];
    group.push_back(id);
    if (group.size() > largest.size()) largest = group;
  }
  return largest;
}

StorePosition position_in(const PeerHash& hash) {
  return {hash.current_revision, hash.of_keys.compact_revision};
}

/// Whether `later` has less in any respect, although it belongs to a member that has applied at least as much.
bool falls_short(StorePosition later, StorePosition earlier) {
  // etcd writes -1 or nothing if it has never compacted.
  return later.revision < earlier.revision ||
         std::max<std::int64_t>(later.compact_revision, 0) < earlier.compact_revision;
}

/// Returns this member's position if it cannot belong to the same history as that of the other voter.
std::optional<StorePosition> contradicting_position(const KeyDispute& dispute, raft::NodeId other) {
  const auto current = dispute.current.find(other);
  if (current == dispute.current.end()) return std::nullopt;
  const StorePosition theirs = position_in(current->second);
  if (dispute.caught_up.contains(other) && falls_short(theirs, dispute.before)) return dispute.before;
  if (dispute.after && falls_short(*dispute.after, theirs)) return dispute.after;
  return std::nullopt;
}

bool has_own_hash(const KeyDispute& dispute, const PeerHash& other) {
  return dispute.own && dispute.own->compact_revision == other.of_keys.compact_revision &&
         dispute.own->hash == other.of_keys.hash;
}

/// Returns the evidence that this member differs from `group`, or nothing.
std::string difference_from(const KeyDispute& dispute, const std::vector<raft::NodeId>& group, std::size_t majority) {
  const mvcc::KeyValueHash& theirs = dispute.common.at(group.front()).of_keys;
  if (dispute.own && dispute.own->compact_revision == theirs.compact_revision && dispute.own->hash != theirs.hash)
    return fmt::format("at revision {}, HashKV is {} here, and {} on {} of {} voting members", dispute.revision,
                       dispute.own->hash, theirs.hash, group.size(), dispute.voters);
  std::size_t contradicting = 0;
  for (const raft::NodeId id : group) {
    const std::optional<StorePosition> own = contradicting_position(dispute, id);
    if (!own || ++contradicting < majority) continue;
    const StorePosition other = position_in(dispute.current.at(id));
    return fmt::format(
        "after the same entries, the revision and the compact revision are {} and {} here, but {} and {} on a "
        "majority with equal HashKV",
        own->revision, own->compact_revision, other.revision, other.compact_revision);
  }
  return dispute.diverged ? "its state has diverged from that of a majority with equal HashKV" : "";
}

}  // namespace

std::int64_t common_revision(const PeerHashes& current, std::size_t voters) {
  std::vector<std::int64_t> revisions;
  for (const auto& [id, hash] : current) revisions.push_back(hash.current_revision);
  if (revisions.empty()) return 0;
  std::ranges::sort(revisions, std::greater());
  return revisions[std::min(voters / 2, revisions.size() - 1)];
}

DisputeVerdict judge_dispute(const KeyDispute& dispute) {
  using enum DisputeVerdict::Outcome;
  const std::size_t majority = dispute.voters / 2 + 1;
  const std::vector<raft::NodeId> group = largest_agreement(dispute);
  if (group.size() >= majority) {
    if (std::string difference = difference_from(dispute, group, majority); !difference.empty())
      return {kOutvoted, std::move(difference)};
  }
  std::size_t equal = dispute.is_voter ? 1 : 0;
  for (const auto& [id, hash] : dispute.common)
    if (has_own_hash(dispute, hash) && !contradicting_position(dispute, id)) ++equal;
  const bool lag_hides_revisions =
      dispute.revision < dispute.before.revision && dispute.caught_up.size() < dispute.current.size();
  if (equal >= majority && !lag_hides_revisions)
    return {kInMajority, fmt::format("its keys are those of a majority, at revision {}", dispute.revision)};
  if (group.size() >= majority)
    return {kUndecided, "its keys cannot be compared with those of the majority, which lags or compacts; try again"};
  return {kUndecided, fmt::format("no majority agrees against it: {} other voting members have equal keys at revision "
                                  "{}, and {} are needed",
                                  group.size(), dispute.revision, majority)};
}

}  // namespace etcdpp::server
