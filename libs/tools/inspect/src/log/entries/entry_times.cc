#include <etcdpp/inspect/log/entry_times.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace etcdpp::inspect::log {

EntryTimes::EntryTimes(Records records) : records_(std::move(records)) {
  for (auto& [member, list] : records_) {
    std::ranges::sort(list, {}, [](const Record& record) { return std::pair(record.index, record.time); });
    list.erase(std::ranges::unique(list, {}, &Record::index).begin(), list.end());
  }
}

std::optional<TimeBounds> EntryTimes::at(std::uint64_t index) const {
  // A member that records an entry this much later than another one was lagging, and says nothing about its time.
  constexpr std::int64_t kMaxLagMilliseconds = 2000;
  // The leader may have acknowledged an entry shortly before the recording member applied it.
  constexpr std::int64_t kMarginMilliseconds = 1000;
  std::optional<TimeBounds> bounds;
  for (const auto& [member, list] : records_) {
    const auto next = std::ranges::lower_bound(list, index, {}, &Record::index);
    if (next != list.end() && (!bounds || next->time < bounds->time)) bounds = TimeBounds{.time = next->time};
  }
  if (!bounds) return bounds;
  for (const auto& [member, list] : records_) {
    const auto next = std::ranges::lower_bound(list, index, {}, &Record::index);
    if (next == list.begin() || next == list.end() || next->time > bounds->time + kMaxLagMilliseconds) continue;
    const std::int64_t before = next[-1].time - kMarginMilliseconds;
    if (before <= bounds->not_before.value_or(bounds->time)) bounds->not_before = before;
  }
  return bounds;
}

NumberRange EntryTimes::indices(const TimeRange& range) const {
  std::vector<std::uint64_t> ends;
  for (const auto& [member, list] : records_)
    for (const Record& record : list) ends.push_back(record.index);
  std::ranges::sort(ends);
  NumberRange found{std::numeric_limits<std::uint64_t>::max(), 0};
  std::uint64_t previous = 0;
  for (const std::uint64_t end : ends) {
    if (range.contains(at(end)->time)) found = {std::min(found.from, previous + 1), end};
    previous = end;
  }
  return found;
}

}  // namespace etcdpp::inspect::log
