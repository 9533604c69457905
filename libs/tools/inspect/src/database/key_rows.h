#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/inspect/database/command.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>

#include "key_table.h"

namespace etcdpp::inspect::database {

/// A decoded row of bucket `key`. It borrows from `row`.
struct KeyRow {
  mvcc::RowKey at;
  mvcc::KeyValue kv;
  const Row& row;
};
/// Visits the intact rows, oldest first. The other rows are counted in the context.
base::Result<> scan_key_rows(Context& context, Source& source, const std::function<base::Result<>(const KeyRow&)>& visit);

/// The two compaction marks in bucket `meta`. -1 means that there is no such mark.
struct CompactionMarks {
  std::int64_t scheduled = -1;
  std::int64_t finished = -1;
  /// The revision up to which history is gone. A member continues an interrupted compaction when it starts, so the
  /// scheduled mark counts.
  std::int64_t in_force() const { return scheduled > finished ? scheduled : finished; }
};
base::Result<CompactionMarks> read_compaction_marks(Source& source);

/// A key as it was at some revision, without its value.
struct KeyState {
  std::int64_t create_revision = 0;
  mvcc::Revision modified;
  std::int64_t version = 0;
  std::int64_t lease = 0;
  std::uint64_t value_size = 0;
  std::uint64_t value_hash = 0;
  /// The revision that deleted the key, or 0. The other fields describe its last value.
  std::int64_t deleted = 0;
  /// A compaction may have removed the last value of a deleted key.
  bool has_value() const { return modified.main > 0; }
};
std::string state_text(const KeyState& state);
/// The names of the fields in which two states differ, such as "value, version". Equal states have none.
std::string differing_fields(const KeyState& a, const KeyState& b);

/// The keys that existed at a revision, in order.
struct KeySpace {
  std::vector<std::pair<base::BytesView, KeyState>> keys;
  std::int64_t revision = 0;  ///< the revision that was asked for; if that was 0, the current one
  KeyTable table;             ///< owns the bytes of the keys
};
enum class KeysThat { kExist, kAreDeleted };
/// Memory grows only with the keys that have the prefix. Errors: kCompacted, kFutureRevision.
base::Result<KeySpace> key_space_at(Context& context, Source& source, std::int64_t revision, base::BytesView prefix, KeysThat which = KeysThat::kExist);
/// The revisions of the values in a key space, ascending, as Source::find_rows() takes them.
std::vector<mvcc::Revision> rows_of_values(const KeySpace& space);

/// Resolves the revision that was asked for, or fails if it is not available. `newest_row` is the main revision of the
/// last row.
base::Result<std::int64_t> resolve_revision(std::int64_t asked, std::int64_t newest_row, const CompactionMarks& marks);

/// A hash of 64 bits that tells values apart (FNV-1a over words).
std::uint64_t value_hash(base::BytesView value);

std::string revision_text(const mvcc::Revision& revision);

}  // namespace etcdpp::inspect::database
