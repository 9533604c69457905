#include <etcdpp/api/maintenance/snapshot_places.h>

#include <algorithm>

namespace etcdpp::server {

void SnapshotPlaces::taking(Id id, base::Instant now) {
  if (const auto at = places_.find(id); at != places_.end()) at->second.taken_at = now;
}

void SnapshotPlaces::leave(Id id) {
  places_.erase(id);
  waiting_.erase(id);
}

SnapshotPlaces::Verdicts SnapshotPlaces::decide(base::Instant now, std::uint64_t database_bytes) {
  Verdicts verdicts;
  std::erase_if(places_, [&](const auto& entry) {
    const auto& [id, place] = entry;
    const bool stalled = place.taken_at + kStalled <= now;
    if (!stalled && place.deadline > now) return false;
    verdicts.end.emplace_back(id, stalled ? Why::kStalled : Why::kTooLong);
    return true;
  });
  while (!waiting_.empty()) {
    if (places_.size() >= kMost) {
      const auto idlest = std::ranges::min_element(places_, {}, [](const auto& entry) { return entry.second.taken_at; });
      if (idlest->second.taken_at + kIdle > now) break;
      verdicts.end.emplace_back(idlest->first, Why::kOthersWait);
      places_.erase(idlest);
    }
    const auto newest = std::prev(waiting_.end());
    places_[newest->first] = {now + kLongest * static_cast<std::int64_t>(1 + database_bytes / kBytesInLongest), now};
    verdicts.begin.push_back(newest->first);
    waiting_.erase(newest);
  }
  while (!waiting_.empty() && (waiting_.size() > kMostWaiting || waiting_.begin()->second + kLongestWait <= now)) {
    verdicts.end.emplace_back(waiting_.begin()->first, Why::kNoPlace);
    waiting_.erase(waiting_.begin());
  }
  return verdicts;
}

}  // namespace etcdpp::server
