#include "catch_up_queue.h"

namespace etcdpp::mvcc {

void WatchHub::CatchUpQueue::insert(Watcher& watcher) {
  by_revision_.emplace(std::pair(watcher.next, watcher.ticket), &watcher);
  by_ticket_.emplace(watcher.ticket, &watcher);
}

void WatchHub::CatchUpQueue::erase(const Watcher& watcher) {
  const std::size_t erased = by_revision_.erase({watcher.next, watcher.ticket});
  ETCDPP_ASSERT(erased == 1, "a watcher has moved while it waited");
  by_ticket_.erase(watcher.ticket);
}

std::int64_t WatchHub::CatchUpQueue::begin_read() {
  const auto ahead = by_revision_.lower_bound({sweep_, 0});
  sweep_from_ = (ahead == by_revision_.end() ? by_revision_.begin() : ahead)->second->next;
  switch (rule_) {
    case Rule::kNearest:
      rule_ = Rule::kSweep;
      read_from_ = sweep_from_;
      break;
    case Rule::kSweep:
      rule_ = Rule::kLongestWait;
      read_from_ = by_ticket_.begin()->second->next;
      break;
    case Rule::kLongestWait:
      rule_ = Rule::kNearest;
      read_from_ = by_revision_.rbegin()->second->next;
      break;
  }
  return read_from_;
}

void WatchHub::CatchUpQueue::end_read(std::int64_t covered_to, bool at_end) {
  // Another rule may have done the work of the sweep, which must not lose its watchers by that.
  if (read_from_ <= sweep_from_ && sweep_from_ <= covered_to) sweep_ = at_end ? 0 : covered_to + 1;
}

std::vector<WatchHub::Watcher*> WatchHub::CatchUpQueue::between(std::int64_t first, std::int64_t last,
                                                                std::size_t most) const {
  std::vector<Watcher*> found;
  for (auto at = by_revision_.lower_bound({first, 0}); at != by_revision_.end(); ++at) {
    if (at->second->next > last || found.size() == most) break;
    found.push_back(at->second);
  }
  return found;
}

std::vector<WatchHub::Watcher*> WatchHub::CatchUpQueue::take(std::int64_t first, std::int64_t last, std::size_t most) {
  std::vector<Watcher*> taken = between(first, last, most);
  for (Watcher* watcher : taken) {
    erase(*watcher);
    watcher->place = Watcher::Place::kNone;
  }
  return taken;
}

}  // namespace etcdpp::mvcc
