#include <etcdpp/inspect/database/key_catalog.h>

#include <algorithm>
#include <ranges>
#include <tuple>

#include "key_rows.h"
#include "key_table.h"

namespace etcdpp::inspect::database {

const KeyCatalog::Change* KeyCatalog::Key::at(std::int64_t revision) const {
  const auto later = std::ranges::upper_bound(changes, revision, {}, &Change::main);
  return later == changes.begin() ? nullptr : &*(later - 1);
}

Usage KeyCatalog::Key::usage() const {
  std::uint64_t bytes = 0;
  for (const Change& change : changes) bytes += change.bytes;
  return Usage::of_key(changes.size(), bytes, changes.back().bytes, changes.back().deleted);
}

KeyCatalog::Builder::Builder() : table_(std::make_unique<KeyTable>()) {}
KeyCatalog::Builder::~Builder() = default;

void KeyCatalog::Builder::add(base::BytesView key, const mvcc::RowKey& at, std::size_t row_bytes) {
  const std::size_t position = table_->position(key);
  added_.push_back({{.main = at.revision.main,
                     .sub = static_cast<std::uint32_t>(at.revision.sub),
                     .bytes = static_cast<std::uint32_t>(std::min<std::size_t>(row_bytes, 0x7fffffff)),
                     .deleted = at.tombstone},
                    static_cast<std::uint32_t>(position)});
}

KeyCatalog KeyCatalog::Builder::finish(std::int64_t revision, std::int64_t compacted) {
  KeyCatalog catalog;
  catalog.revision_ = revision;
  catalog.compacted_ = compacted;

  std::vector<std::uint32_t> place_of;  // in the catalog, by the position in the table
  {
    const std::vector<std::uint32_t> in_order = table_->in_order();
    place_of.resize(in_order.size());
    std::size_t bytes = 0;
    for (const KeyTable::Entry& entry : table_->entries()) bytes += entry.key_size;
    catalog.names_.reserve(bytes);
    catalog.name_ends_.reserve(in_order.size() + 1);
    for (const std::uint32_t position : in_order) {
      place_of[position] = static_cast<std::uint32_t>(catalog.size());
      catalog.names_ += table_->entries()[position].view();
      catalog.name_ends_.push_back(catalog.names_.size());
    }
  }
  table_.reset();

  const auto earlier = [](const Added& a, const Added& b) {
    return std::tie(a.change.main, a.change.sub) < std::tie(b.change.main, b.change.sub);
  };
  if (!std::is_sorted(added_.begin(), added_.end(), earlier)) std::sort(added_.begin(), added_.end(), earlier);

  // A counting sort by key keeps the changes of each key in the order of their revisions.
  std::vector<std::uint32_t>& ends = catalog.change_ends_;
  ends.assign(catalog.size() + 1, 0);
  catalog.events_.reserve(added_.size());
  for (const Added& added : added_) {
    const std::uint32_t key = place_of[added.key];
    catalog.events_.push_back({key, ends[key + 1]++});
  }
  for (std::size_t i = 1; i < ends.size(); ++i) ends[i] += ends[i - 1];
  catalog.changes_.resize(added_.size());
  for (const Event& event : catalog.events_) {
    catalog.changes_[ends[event.key] + event.change] = added_.front().change;
    added_.pop_front();
  }
  return catalog;
}

base::Result<std::int64_t> KeyCatalog::resolve(std::int64_t revision) const {
  return resolve_revision(revision, revision_, {.scheduled = compacted_, .finished = compacted_});
}

KeyCatalog::Key KeyCatalog::key(std::size_t position) const {
  return {{names_.data() + name_ends_[position], names_.data() + name_ends_[position + 1]},
          {changes_.data() + change_ends_[position], changes_.data() + change_ends_[position + 1]}};
}

std::pair<std::size_t, std::size_t> KeyCatalog::with_prefix(base::BytesView prefix) const {
  const auto head = [&](const std::uint64_t& end) {
    return key(static_cast<std::size_t>(&end - name_ends_.data())).name.substr(0, prefix.size());
  };
  const std::span<const std::uint64_t> keys(name_ends_.data(), size());
  const auto found = std::ranges::equal_range(keys, prefix, {}, head);
  return {found.begin() - keys.begin(), found.end() - keys.begin()};
}

}  // namespace etcdpp::inspect::database
