#include <etcdpp/archive/coverage.h>

#include <algorithm>

namespace etcdpp::archive {
namespace {

constexpr std::uint64_t kMinChunkBytes = 64U << 10;

std::uint64_t end_index_of(const Item& item) {
  return item.end.index;
}

}  // namespace

void Coverage::add(const Item& item) {
  if (!item.is_chunk()) {
    const auto next = std::ranges::upper_bound(snapshots_, item.end.index, {}, end_index_of);
    if (next == snapshots_.end()) bytes_since_snapshot_ = 0;
    snapshots_.insert(next, item);
    return;
  }
  const std::uint64_t known = std::clamp(newest().value_or(wal::Moment{}).index, item.after, item.end.index);
  bytes_since_snapshot_ +=
      std::max(item.bytes, kMinChunkBytes) / (item.end.index - item.after) * (item.end.index - known);
  Run run{item.after, item.end};
  const auto first = std::ranges::lower_bound(runs_, run.after, {}, [](const Run& one) { return one.last.index; });
  auto next = first;
  for (; next != runs_.end() && next->after <= item.end.index; ++next) {
    run.after = std::min(run.after, next->after);
    if (next->last.index > run.last.index) run.last = next->last;
  }
  runs_.insert(runs_.erase(first, next), run);
  if (!newest_chunk_ || newest_chunk_->end.index <= item.end.index) newest_chunk_ = item;
  if (Item& of_member = newest_of_member_[item.member_id]; of_member.end.index < item.end.index) of_member = item;
}

bool Coverage::is_ordered() const {
  const auto touch = [](const Run& a, const Run& b) { return a.last.index >= b.after; };
  return std::ranges::is_sorted(snapshots_, {}, end_index_of) &&
         std::ranges::adjacent_find(runs_, touch) == runs_.end();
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

std::optional<Item> Coverage::newest_chunk_of(std::uint64_t member_id) const {
  const auto found = newest_of_member_.find(member_id);
  return found != newest_of_member_.end() ? std::optional(found->second) : std::nullopt;
}

std::optional<std::uint64_t> Coverage::resumption(std::uint64_t member_id) const {
  const std::optional<Item> own = newest_chunk_of(member_id);
  if (const Run* const run = own ? run_at(own->end.index) : nullptr) return run->last.index;
  if (newest_chunk_) return newest_chunk_->end.index;
  return snapshots_.empty() ? std::nullopt : std::optional(snapshots_.front().end.index);
}

bool Coverage::reaches(std::uint64_t index) const {
  const std::vector<RecoveryWindow> all = windows();
  return index <= (all.empty() ? 0 : all.back().last.index);
}

std::uint64_t Coverage::wal_begins_after(std::uint64_t index) const {
  const Run* const run = run_at(index);
  return run != nullptr ? run->after : index;
}

std::optional<std::uint64_t> Coverage::start_for(std::uint64_t index) const {
  const std::uint64_t min_start = wal_begins_after(index);
  std::optional<std::uint64_t> found;
  for (const wal::Moment& start : starting_points())
    if (min_start <= start.index && start.index <= index) found = start.index;
  return found;
}

bool fit_together(const wal::Moment& a, const wal::Moment& b) {
  if (b.index < a.index) return fit_together(b, a);
  return a.revision <= b.revision && static_cast<std::uint64_t>(b.revision - a.revision) <= b.index - a.index;
}

}  // namespace etcdpp::archive
