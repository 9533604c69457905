#include <etcdpp/archive/coverage.h>

#include <algorithm>

namespace etcdpp::archive {
namespace {

constexpr std::uint64_t kMinChunkBytes = 64U << 10;

}  // namespace

void Coverage::add(const Item& item) {
  if (!item.is_chunk()) {
    snapshots_.push_back(item);
    bytes_since_snapshot_ = 0;
    return;
  }
  const std::uint64_t known = std::clamp(newest().value_or(wal::Moment{}).index, item.after, item.end.index);
  bytes_since_snapshot_ +=
      std::max(item.bytes, kMinChunkBytes) / (item.end.index - item.after) * (item.end.index - known);
  Run run{item.after, item.end};
  for (; !runs_.empty() && runs_.back().last.index >= run.after; runs_.pop_back())
    run.after = std::min(run.after, runs_.back().after);
  runs_.push_back(run);
  newest_chunk_ = item;
  newest_of_member_[item.member_id] = item.end.index;
}

const Coverage::Run* Coverage::run_at(std::uint64_t index) const {
  const auto run = std::ranges::lower_bound(runs_, index, {}, [](const Run& one) { return one.last.index; });
  return run != runs_.end() && run->after <= index ? &*run : nullptr;
}

std::vector<wal::Moment> Coverage::starting_points() const {
  std::vector<wal::Moment> found;
  if (run_at(0) != nullptr) found.push_back({timeline_.began_milliseconds, 0, 1});
  for (const Item& database : snapshots_)
    if (found.empty() || found.back().index != database.end.index) found.push_back(database.end);
  return found;
}

std::vector<RecoveryWindow> Coverage::windows() const {
  std::vector<RecoveryWindow> found;
  for (const wal::Moment& first : starting_points()) {
    if (!found.empty() && first.index <= found.back().last.index) continue;
    const Run* const run = run_at(first.index);
    found.push_back({first, run != nullptr && run->last.index > first.index ? run->last : first});
  }
  return found;
}

std::vector<Gap> Coverage::gaps() const {
  const std::vector<RecoveryWindow> all = windows();
  if (all.empty() && !runs_.empty()) return {{1, runs_.front().after, std::nullopt, std::nullopt}};
  std::vector<Gap> found;
  for (auto window = all.begin(); window != all.end() && window->last.index < newest()->index; ++window) {
    const auto next = window + 1 != all.end() ? std::optional(window[1].first) : std::nullopt;
    std::uint64_t last = next.value_or(*newest()).index;
    if (const auto run = std::ranges::upper_bound(runs_, window->last.index, {}, &Run::after); run != runs_.end())
      last = std::min(last, run->after);
    found.push_back({window->last.index + 1, last, window->last, next});
  }
  return found;
}

std::optional<Item> Coverage::newest_snapshot() const {
  return snapshots_.empty() ? std::nullopt : std::optional(snapshots_.back());
}

std::optional<wal::Moment> Coverage::newest() const {
  if (newest_chunk_ && (snapshots_.empty() || newest_chunk_->end.index >= snapshots_.back().end.index))
    return newest_chunk_->end;
  return snapshots_.empty() ? std::nullopt : std::optional(snapshots_.back().end);
}

std::optional<std::uint64_t> Coverage::resumption(std::uint64_t member_id) const {
  const auto own = newest_of_member_.find(member_id);
  if (const Run* const run = own != newest_of_member_.end() ? run_at(own->second) : nullptr) return run->last.index;
  if (newest_chunk_) return newest_chunk_->end.index;
  return snapshots_.empty() ? std::nullopt : std::optional(snapshots_.front().end.index);
}

std::uint64_t Coverage::needed_from(std::int64_t time) const {
  // It stops at the first younger database, so that one member with a slow clock cannot expire what others have sent.
  const auto young =
      std::ranges::find_if(snapshots_, [&](const Item& one) { return one.end.wall_milliseconds > time; });
  return young == snapshots_.begin() ? 0 : young[-1].end.index;
}

bool fit_together(const wal::Moment& a, const wal::Moment& b) {
  if (b.index < a.index) return fit_together(b, a);
  return a.revision <= b.revision && static_cast<std::uint64_t>(b.revision - a.revision) <= b.index - a.index;
}

}  // namespace etcdpp::archive
