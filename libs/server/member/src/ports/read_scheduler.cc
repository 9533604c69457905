#include <etcdpp/member/ports/read_scheduler.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace etcdpp::server {

namespace {

/// The largest read of each size but the last.
constexpr std::array<std::uint64_t, 3> kMaxKeysInLane = {10'000, 100'000, 1'000'000};
/// For how many slices a read of each size may hold its place.
constexpr std::array<std::size_t, 4> kMaxSlicesInLane = {64, 512, 2'048, 4'096};

}  // namespace

void ReadScheduler::add(ReadJob job, base::Instant now) {
  static_assert(kMaxKeysInLane.size() + 1 == kSizes && kMaxSlicesInLane.size() == kSizes);
  const std::uint64_t connection = job.connection;
  const std::uint64_t keys = job.keys;
  const auto size = static_cast<std::size_t>(std::ranges::lower_bound(kMaxKeysInLane, keys) - kMaxKeysInLane.begin());
  Lane& lane = lanes_[job.needs_memory ? kSizes + size : size];
  lane.queue.push(connection, keys, Waiting{std::move(job), now});
}

bool ReadScheduler::step(base::Instant now) {
  if (now >= next_sweep_) drop_cancelled(now);
  for (std::size_t index = 0; index < lanes_.size(); ++index)
    if (!lanes_[index].occupied) fill_place(index, now);

  const auto found = std::ranges::find_if(running_, [](const Running& other) { return !other.read->paused; });
  if (found == running_.end()) return false;
  Running next = std::move(*found);
  running_.erase(found);

  bool more = false;
  if (next.read->cancelled) {
    next.read->on_dropped();
  } else {
    more = next.read->run_slice();
  }
  if (next.slices_left > 0) {
    next.slices_left = more ? next.slices_left - 1 : 0;
    lanes_[next.lane].occupied = next.slices_left > 0;
  }
  if (more) running_.push_back(std::move(next));
  return true;
}

void ReadScheduler::fill_place(std::size_t index, base::Instant now) {
  Lane& lane = lanes_[index];
  while (!lane.queue.empty() && lane.queue.at(lane.queue.next()).job.late_at <= now)
    lane.late.push_back(*lane.queue.erase(lane.queue.next()));
  std::optional<Waiting> next = lane.queue.pop();
  if (!next) {
    if (lane.late.empty()) return;
    // The newest has the best chance.
    next = std::move(lane.late.back());
    lane.late.pop_back();
  }
  next->job.read->waited += now - next->since;
  lane.occupied = true;
  running_.push_back({std::move(next->job.read), index, kMaxSlicesInLane[index % kSizes]});
}

void ReadScheduler::drop_cancelled(base::Instant now) {
  next_sweep_ = now + kSweepInterval;
  const auto drop_if_cancelled = [now](const Waiting& waiting) {
    LongRead& read = *waiting.job.read;
    if (!read.cancelled) return false;
    read.waited += now - waiting.since;
    read.on_dropped();
    return true;
  };
  for (Lane& lane : lanes_) {
    lane.queue.erase_if(drop_if_cancelled);
    std::erase_if(lane.late, drop_if_cancelled);
  }
}

}  // namespace etcdpp::server
