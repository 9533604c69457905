#include <etcdpp/archive/catalog.h>

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <etcdpp/base/rfc3339.h>

namespace etcdpp::archive {
namespace {

/// The items that end after an index.
auto items_after(const std::vector<Item>& items, std::uint64_t index) {
  const auto first = std::ranges::upper_bound(items, index, {}, [](const Item& item) { return item.end.index; });
  return std::ranges::subrange(first, items.end());
}

}  // namespace

Coverage Catalog::coverage() const {
  Coverage all(timeline);
  for (const Item& item : items) all.add(item);
  return all;
}

Span Catalog::span_of(std::int64_t revision) const {
  const Coverage all = coverage();
  for (const RecoveryWindow& window : all.windows()) {
    if (window.first.revision == revision && window.first.index != 0) return {window.first.index, window.first.index};
    if (window.last.revision >= revision) break;
  }
  // A database of this very revision may have later entries, such as those of leases.
  Span span;
  for (const wal::Moment& beginning : all.starting_points())
    if (beginning.revision < revision) span.from = beginning.index;
  for (const Item& item : items) {
    span.to = item.end.index;
    if (item.end.revision >= revision) break;
  }
  return span;
}

std::optional<Item> Catalog::snapshot_for(std::uint64_t index) const {
  for (const Item& item : items | std::views::reverse)
    if (!item.is_chunk() && item.end.index <= index) return item;
  return std::nullopt;
}

std::optional<Item> Catalog::chunk_after(std::uint64_t index) const {
  for (const Item& item : items_after(items, index) | std::views::reverse)
    if (item.continues(index)) return item;
  return std::nullopt;
}

std::optional<std::uint64_t> Catalog::next_log_after(std::uint64_t index) const {
  std::optional<std::uint64_t> lowest;
  for (const Item& item : items_after(items, index))
    if (item.after > index) lowest = std::min(lowest.value_or(item.after), item.after);
  return lowest;
}

std::string describe(const RecoveryWindow& window) {
  return fmt::format("the revisions {} to {} ({} to {})", window.first.revision, window.last.revision,
                     base::rfc3339(window.first.wall_milliseconds), base::rfc3339(window.last.wall_milliseconds));
}

std::string describe(const Gap& gap) {
  if (!gap.before) return fmt::format("a base snapshot with the entries 1 to {} is missing", gap.last_entry);
  return fmt::format("the entries {} to {} are missing, after revision {} ({})", gap.first_entry, gap.last_entry,
                     gap.before->revision, base::rfc3339(gap.before->wall_milliseconds));
}

}  // namespace etcdpp::archive
