#include <etcdpp/peering/state_comparison.h>

#include <algorithm>
#include <optional>

namespace etcdpp::server {

namespace {

/// The other member's sum minus ours, at the oldest and at the newest index that both have.
struct Differences {
  std::uint64_t oldest_index;
  std::uint64_t newest_index;
  std::uint64_t oldest;
  std::uint64_t newest;
};

std::optional<Differences> differences_of(const StateSums::Told& own, const StateSums::Told& other) {
  std::optional<Differences> found;
  for (const StateSums::Sum& sum : other.sums) {
    const auto same = std::ranges::find(own.sums, sum.index, &StateSums::Sum::index);
    if (same == own.sums.end()) continue;
    const std::uint64_t difference = sum.sum - same->sum;
    if (!found) found = {sum.index, sum.index, difference, difference};
    if (sum.index < found->oldest_index) found->oldest_index = sum.index, found->oldest = difference;
    if (sum.index > found->newest_index) found->newest_index = sum.index, found->newest = difference;
  }
  return found;
}

}  // namespace

StateComparison::Finding StateComparison::compare(const StateSums::Told& own, const std::map<raft::NodeId, StateSums::Told>& others, std::size_t members) {
  const std::size_t majority = members / 2 + 1;
  std::size_t equal = 1;
  // By how much the difference has changed, with those who have changed so.
  std::map<std::uint64_t, std::vector<raft::NodeId>> changed;
  for (const auto& [id, told] : others) {
    const auto common = differences_of(own, told);
    if (!common) continue;
    const auto known = known_.find(id);
    const bool known_since = known != known_.end() && known->second.own_epoch == own.epoch && known->second.epoch == told.epoch;
    const std::uint64_t before = known_since ? known->second.difference : common->oldest;
    if (before != common->newest) changed[common->newest - before].push_back(id);
    else if (known_since || common->oldest_index != common->newest_index) ++equal;
    known_[id] = {own.epoch, told.epoch, common->newest};
  }
  Finding finding;
  if (changed.empty()) return finding;
  finding.self = std::ranges::any_of(changed, [majority](const auto& group) { return group.second.size() >= majority; });
  if (finding.self) return finding;
  finding.unclear = equal < majority;
  if (!finding.unclear)
    for (const auto& [change, ids] : changed) finding.others.insert(finding.others.end(), ids.begin(), ids.end());
  return finding;
}

}  // namespace etcdpp::server
