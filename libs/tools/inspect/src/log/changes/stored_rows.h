#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "key_focus.h"
#include "proofs.h"
#include "reference_database.h"

namespace etcdpp::inspect::log {

/// An index of a database's rows, for the keys in focus, without their values. It tells which writes can have
/// happened. One owner.
class StoredRows {
 public:
  struct Row {
    mvcc::Revision at;
    /// 0 for a tombstone.
    std::int64_t version = 0;
    std::int64_t created = 0;
    std::int64_t lease = 0;
    std::uint64_t value_hash = 0;
    std::uint64_t uid = 0;
    /// The puts of the current pass that fit this row: their number, the last one's offset, and their entries.
    std::uint32_t writers = 0;
    std::uint32_t offset = 0;
    std::uint64_t first_writer = 0;
    std::uint64_t last_writer = 0;
  };
  struct Key {
    std::vector<Row> rows;
    /// A put was not compared with the rows up to this revision, because they were too many.
    std::int64_t unmatched_until = 0;

    /// The newest row at or before a revision, or null.
    const Row* at(std::int64_t revision) const;
  };
  struct Write {
    const base::Bytes* key = nullptr;
    const Row* row = nullptr;
  };

  /// Adds to the focus the keys that the database attaches to its leases. `reference` must outlive the result.
  static base::Result<std::unique_ptr<StoredRows>> read(ReferenceDatabase& reference, KeyFocus& focus);

  explicit StoredRows(ReferenceDatabase& reference) : reference_(reference) {}

  ReferenceDatabase& reference() const { return reference_; }
  const ReferenceDatabase::Facts& facts() const { return reference_.facts(); }
  const std::map<base::Bytes, Key, std::less<>>& keys() const { return keys_; }
  base::Result<base::Bytes> value_at(mvcc::Revision revision) const;

  /// The rows that are left of a revision, in order.
  std::span<const Write> writes_at(std::int64_t revision) const;
  /// Whether they include a put of the key, or its tombstone.
  bool has_row(base::BytesView key, std::int64_t revision, bool tombstone) const;
  /// The keys that have this lease in any row.
  std::span<const base::Bytes* const> keys_of(std::uint64_t lease) const;
  /// The row that a key had at all revisions of the range, or null if it never had one. The result is empty if the key
  /// has changed within the range, or if a compaction may hide that.
  std::optional<const Row*> row_during(base::BytesView key, Bounds range) const;

  /// Narrows the revision of a write of this entry to those with a fitting row, and those whose row a compaction may
  /// have removed. The result is empty if the write cannot have happened. `put` is null for a deletion. If `writer`
  /// is set, it is noted for conclude().
  base::Result<Bounds> match(const EntryView& entry, base::BytesView key, const Put* put, Bounds revision,
                             OperationId writer);
  /// Ends a pass up to the end of the database, in which match() has noted every put that may have happened. A row that
  /// is newer than the first entry must come from one of them.
  void conclude(Proofs& proofs);

 private:
  ReferenceDatabase& reference_;
  std::map<base::Bytes, Key, std::less<>> keys_;
  std::vector<Write> by_revision_;
  std::map<std::uint64_t, std::vector<const base::Bytes*>> by_lease_;
};

}  // namespace etcdpp::inspect::log
