#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "log/history/witness.h"
#include "proofs.h"

namespace etcdpp::inspect::log {

/// An index of a database's rows by key, without their values. It tells which writes can have happened. One owner.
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
  /// Pairs of member ID and alarm type.
  using Alarms = std::set<std::pair<std::uint64_t, std::uint64_t>>;

  static base::Result<std::unique_ptr<StoredRows>> read(std::unique_ptr<Witness> witness);

  Witness& witness() const { return *witness_; }
  const Witness::Facts& facts() const { return witness_->facts(); }
  const std::map<base::Bytes, Key, std::less<>>& keys() const { return keys_; }
  const std::set<std::uint64_t>& leases() const { return leases_; }
  const Alarms& alarms() const { return alarms_; }
  base::Result<base::Bytes> value_at(mvcc::Revision revision) const;

  /// Narrows the revision of a write to those with a fitting row, and those whose row a compaction may have removed.
  /// The result is empty if the write cannot have happened. `put` is null for the deletion of an existing key.
  Between match(base::BytesView key, const Put* put, Between revision, OperationId operation);
  /// Ends a pass in which match() has seen every put that may have happened. A row that is newer than the first entry
  /// must come from one of them.
  void conclude(Proofs& proofs);

 private:
  std::unique_ptr<Witness> witness_;
  std::map<base::Bytes, Key, std::less<>> keys_;
  std::set<std::uint64_t> leases_;
  Alarms alarms_;
};

}  // namespace etcdpp::inspect::log
