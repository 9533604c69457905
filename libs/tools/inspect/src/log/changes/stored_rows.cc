#include "stored_rows.h"

#include <algorithm>

#include "swap.h"

namespace etcdpp::inspect::log {

namespace {

constexpr std::size_t kMaxMatchedRows = 256;
/// For so many rows that fit a write, the other rows of their revisions are read as well.
constexpr std::size_t kMaxExaminedRevisions = 16;

std::int64_t revision_of_row(const StoredRows::Row& row) {
  return row.at.main;
}

}  // namespace

const StoredRows::Row* StoredRows::Key::at(std::int64_t revision) const {
  const auto next = std::ranges::upper_bound(rows, revision, {}, revision_of_row);
  return next == rows.begin() ? nullptr : &next[-1];
}

base::Result<std::unique_ptr<StoredRows>> StoredRows::read(ReferenceDatabase& reference, KeyFocus& focus) {
  ETCDPP_TRY(reference.read_revision([&](const mvcc::RowKey&, const mvcc::KeyValue& kv) {
    focus.note_put(kv.key, static_cast<std::uint64_t>(kv.lease));
  }));
  auto stored = std::make_unique<StoredRows>(reference);
  ETCDPP_TRY(reference.scan({}, [&](const mvcc::RowKey& at, const mvcc::KeyValue& kv) {
    // A revision bump writes a row without a key.
    if (kv.key.empty() || !focus.has(kv.key)) return;
    stored->keys_[base::Bytes(kv.key)].rows.push_back({.at = at.revision,
                                                       .version = at.tombstone ? 0 : kv.version,
                                                       .created = kv.create_revision,
                                                       .lease = kv.lease,
                                                       .value_hash = std::hash<base::BytesView>()(kv.value),
                                                       .uid = uid_hash(kv.value)});
  }));
  for (const auto& [name, key] : stored->keys_) {
    for (const Row& row : key.rows) {
      stored->by_revision_.push_back({&name, &row});
      if (row.lease == 0) continue;
      auto& attached = stored->by_lease_[static_cast<std::uint64_t>(row.lease)];
      if (attached.empty() || attached.back() != &name) attached.push_back(&name);
    }
  }
  std::ranges::sort(stored->by_revision_, {},
                    [](const Write& write) { return std::pair(write.row->at.main, write.row->at.sub); });
  return stored;
}

base::Result<base::Bytes> StoredRows::value_at(mvcc::Revision revision) const {
  base::Result<base::Bytes> value = database::overtaken(facts().path + " has changed while it was read");
  ETCDPP_TRY(reference_.source().find_rows(std::span(&revision, 1), [&](const database::Row& row) -> base::Result<> {
    if (const auto kv = mvcc::decode_key_value(row.value); kv && row.intact) value = base::Bytes(kv->value);
    return {};
  }));
  return value;
}

std::span<const StoredRows::Write> StoredRows::writes_at(std::int64_t revision) const {
  return std::ranges::equal_range(by_revision_, revision, {}, [](const Write& write) { return write.row->at.main; });
}

bool StoredRows::has_row(base::BytesView key, std::int64_t revision, bool tombstone) const {
  const auto found = keys_.find(key);
  return found != keys_.end() &&
         std::ranges::any_of(std::ranges::equal_range(found->second.rows, revision, {}, revision_of_row),
                             [tombstone](const Row& row) { return (row.version == 0) == tombstone; });
}

std::span<const base::Bytes* const> StoredRows::keys_of(std::uint64_t lease) const {
  const auto found = by_lease_.find(lease);
  if (found == by_lease_.end()) return {};
  return found->second;
}

std::optional<const StoredRows::Row*> StoredRows::row_during(base::BytesView key, Bounds range) const {
  if (range.empty() || range.max > facts().revision) return std::nullopt;
  const auto found = keys_.find(key);
  const auto at = [&](std::int64_t revision) { return found == keys_.end() ? nullptr : found->second.at(revision); };
  // A compaction keeps the newest row of a key.
  const Row* const row = at(range.min);
  if (row != at(std::max(range.max, facts().compacted))) return std::nullopt;
  if (row == nullptr && range.min < facts().compacted) return std::nullopt;
  return row;
}

base::Result<Bounds> StoredRows::match(const EntryView& entry, base::BytesView key, const Put* put, Bounds revision,
                                       OperationId writer) {
  const std::int64_t compacted = facts().compacted;
  const auto found = keys_.find(key);
  if (found == keys_.end() || revision.empty()) return revision.within({0, compacted});
  Key& stored = found->second;
  // A compaction removes only the rows before the one that it keeps.
  const Row* const kept = stored.at(compacted);
  Bounds possible = revision.within({0, kept == nullptr ? compacted : kept->at.main - (kept->at.sub == 0 ? 1 : 0)});
  const std::span<Row> rows(std::ranges::lower_bound(stored.rows, revision.min, {}, revision_of_row),
                            std::ranges::upper_bound(stored.rows, revision.max, {}, revision_of_row));
  if (rows.size() > kMaxMatchedRows) {
    if (writer.index != 0) stored.unmatched_until = std::max(stored.unmatched_until, revision.max);
    return revision;
  }
  const std::uint64_t hash = put != nullptr && !rows.empty() ? std::hash<base::BytesView>()(put->value) : 0;
  std::size_t examined = 0;
  for (Row& row : rows) {
    if ((row.version == 0) != (put == nullptr)) continue;
    if (put != nullptr && !put->ignore_value && row.value_hash != hash) continue;
    if (put != nullptr && !put->ignore_lease && row.lease != static_cast<std::int64_t>(put->lease)) continue;
    if (!revision.exact() && ++examined <= kMaxExaminedRevisions) {
      ETCDPP_ASSIGN(const bool fits, reference_.may_have_made(entry, row.at.main));
      if (!fits) continue;
    }
    const Bounds exact = Bounds::exactly(row.at.main);
    possible = possible.empty() ? exact : possible.or_else(exact);
    if (writer.index == 0) continue;
    if (row.writers++ == 0) row.first_writer = writer.index;
    row.last_writer = writer.index;
    row.offset = writer.offset;
  }
  return possible;
}

void StoredRows::conclude(Proofs& proofs) {
  for (auto& [name, key] : keys_) {
    const std::int64_t unmatched_until = std::exchange(key.unmatched_until, 0);
    for (Row& row : key.rows) {
      const std::uint32_t writers = std::exchange(row.writers, 0);
      const std::int64_t revision = row.at.main;
      if (row.version == 0 || revision <= unmatched_until) continue;
      if (revision <= proofs.max_initial_revision()) {
        if (writers == 1) proofs.claim({row.last_writer, row.offset}, revision);
      } else if (writers == 0) {
        proofs.contradict();
      } else if (writers == 1) {
        proofs.prove({row.last_writer, row.offset}, Bounds::exactly(revision));
      } else {
        proofs.bound(row.first_writer - 1, {1, revision - 1});
        proofs.bound(row.last_writer, {revision, Bounds::kLargest});
      }
    }
  }
}

}  // namespace etcdpp::inspect::log
