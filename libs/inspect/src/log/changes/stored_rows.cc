#include "stored_rows.h"

#include <algorithm>
#include <span>

#include <etcdpp/inspect/log/errc.h>

#include "swap.h"

namespace etcdpp::inspect::log {

namespace {

constexpr std::size_t kMaxMatchedRows = 256;

std::int64_t revision_of_row(const StoredRows::Row& row) {
  return row.at.main;
}

}  // namespace

const StoredRows::Row* StoredRows::Key::at(std::int64_t revision) const {
  const auto next = std::ranges::upper_bound(rows, revision, {}, revision_of_row);
  return next == rows.begin() ? nullptr : &next[-1];
}

base::Result<std::unique_ptr<StoredRows>> StoredRows::read(std::unique_ptr<Witness> witness) {
  auto stored = std::make_unique<StoredRows>();
  database::Source& source = witness->source();
  stored->witness_ = std::move(witness);
  ETCDPP_TRY(source.scan(database::Bucket::kKey, [&](const database::Row& row) -> base::Result<> {
    const auto at = mvcc::decode_row_key(row.key);
    const auto kv = mvcc::decode_key_value(row.value);
    if (!row.intact || !at || !kv) return base::Error(Errc::kNoWitness, source.path() + " has a corrupt row");
    // A revision bump writes a row without a key.
    if (kv->key.empty()) return {};
    stored->keys_[base::Bytes(kv->key)].rows.push_back({.at = at->revision,
                                                        .version = at->tombstone ? 0 : kv->version,
                                                        .created = kv->create_revision,
                                                        .lease = kv->lease,
                                                        .value_hash = std::hash<base::BytesView>()(kv->value),
                                                        .uid = uid_hash(kv->value)});
    return {};
  }));
  ETCDPP_TRY(source.scan(database::Bucket::kLease, [&](const database::Row& row) -> base::Result<> {
    if (row.key.size() == 8) stored->leases_.insert(base::get_be64(row.key.data()));
    return {};
  }));
  ETCDPP_TRY(source.scan(database::Bucket::kAlarm, [&](const database::Row& row) -> base::Result<> {
    stored->alarms_.emplace(number_field(row.key, 1), number_field(row.key, 2));
    return {};
  }));
  return stored;
}

base::Result<base::Bytes> StoredRows::value_at(mvcc::Revision revision) const {
  base::Result<base::Bytes> value = database::overtaken(facts().path + " has changed while it was read");
  ETCDPP_TRY(witness_->source().find_rows(std::span(&revision, 1), [&](const database::Row& row) -> base::Result<> {
    if (const auto kv = mvcc::decode_key_value(row.value); kv && row.intact) value = base::Bytes(kv->value);
    return {};
  }));
  return value;
}

Between StoredRows::match(base::BytesView key, const Put* put, Between revision, OperationId operation) {
  const std::int64_t compacted = witness_->compacted();
  const auto found = keys_.find(key);
  if (found == keys_.end() || revision.empty()) return revision.within({0, compacted});
  Key& stored = found->second;
  // A compaction removes only the rows before the one that it keeps.
  const Row* const kept = stored.at(compacted);
  Between possible = revision.within({0, kept == nullptr ? compacted : kept->at.main - (kept->at.sub == 0 ? 1 : 0)});
  const std::span<Row> rows(std::ranges::lower_bound(stored.rows, revision.least, {}, revision_of_row),
                            std::ranges::upper_bound(stored.rows, revision.most, {}, revision_of_row));
  if (rows.size() > kMaxMatchedRows) {
    stored.unmatched_until = std::max(stored.unmatched_until, revision.most);
    return revision;
  }
  const std::uint64_t hash = put != nullptr && !rows.empty() ? std::hash<base::BytesView>()(put->value) : 0;
  for (Row& row : rows) {
    if ((row.version == 0) != (put == nullptr)) continue;
    if (put != nullptr && !put->ignore_value && row.value_hash != hash) continue;
    if (put != nullptr && !put->ignore_lease && row.lease != static_cast<std::int64_t>(put->lease)) continue;
    const Between exact = Between::exactly(row.at.main);
    possible = possible.empty() ? exact : possible.or_else(exact);
    if (row.writers++ == 0) row.first_writer = operation.index;
    row.last_writer = operation.index;
    row.offset = operation.offset;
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
        proofs.prove({row.last_writer, row.offset}, Between::exactly(revision));
      } else {
        proofs.bound(row.first_writer - 1, {1, revision - 1});
        proofs.bound(row.last_writer, {revision, Between::kLargest});
      }
    }
  }
}

}  // namespace etcdpp::inspect::log
