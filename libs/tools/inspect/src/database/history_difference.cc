#include "history_difference.h"

#include <algorithm>
#include <vector>

#include "key_rows.h"
#include "one_commit.h"

namespace etcdpp::inspect::database {

namespace {

/// A row of the history, without its bytes.
struct RowDigest {
  mvcc::RowKey at;
  std::uint64_t hash = 0;

  static RowDigest of(const KeyRow& row) { return {row.at, value_hash(row.row.value)}; }
  /// The sub revision does not count, because it also depends on keys outside of the prefix.
  bool same_change(const RowDigest& other) const {
    return at.revision.main == other.at.revision.main && at.tombstone == other.at.tombstone && hash == other.hash;
  }
};

struct ShownChange {
  base::Bytes key;
  std::string text = "no change";
};

base::Result<ShownChange> change_in_row(Source& source, const mvcc::RowKey& at) {
  ShownChange change;
  ETCDPP_TRY(source.scan_rows_from(mvcc::RowKeyBytes(at.revision, at.tombstone), [&](const Row& row) -> base::Result<> {
    ETCDPP_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(row.value));
    change.key = kv.key;
    change.text = (at.tombstone ? "delete " : "put ") + in_quotes(kv.key);
    if (!at.tombstone) change.text += ", " + std::to_string(kv.value.size()) + " bytes";
    return enough();
  }));
  return change;
}

/// Compares the changes after revision `after`.
base::Result<std::optional<HistoryDifference>> compare_changes(Context& context, Source& a, Source& b,
                                                               std::int64_t after) {
  const Options& options = context.options;
  const auto each_change = [&](Source& source, const std::function<base::Result<>(const RowDigest&)>& visit) {
    source.show(context.progress, "comparing histories");
    return scan_key_rows(context, source, [&](const KeyRow& row) -> base::Result<> {
      if (options.revision > 0 && row.at.revision.main > options.revision) return enough();
      if (row.at.revision.main <= after || !row.kv.key.starts_with(options.prefix)) return {};
      return visit(RowDigest::of(row));
    });
  };
  std::vector<RowDigest> rows_of_a;
  ETCDPP_TRY(each_change(a, [&](const RowDigest& row) -> base::Result<> {
    rows_of_a.push_back(row);
    return {};
  }));
  std::size_t equal = 0;
  std::optional<mvcc::RowKey> in_a, in_b;
  ETCDPP_TRY(each_change(b, [&](const RowDigest& row) -> base::Result<> {
    if (equal < rows_of_a.size() && rows_of_a[equal].same_change(row)) {
      ++equal;
      return {};
    }
    in_b = row.at;
    return enough();
  }));
  if (equal < rows_of_a.size()) in_a = rows_of_a[equal].at;
  if (!in_a && !in_b) return std::optional<HistoryDifference>();

  const std::int64_t revision =
      std::min(in_a ? in_a->revision.main : INT64_MAX, in_b ? in_b->revision.main : INT64_MAX);
  const auto change_at_revision = [&](Source& source, const std::optional<mvcc::RowKey>& at) {
    return at && at->revision.main == revision ? change_in_row(source, *at) : base::Result<ShownChange>();
  };
  ETCDPP_ASSIGN(const ShownChange left, change_at_revision(a, in_a));
  ETCDPP_ASSIGN(const ShownChange right, change_at_revision(b, in_b));
  return std::optional(
      HistoryDifference{revision, false, left.key.empty() ? right.key : left.key, left.text, right.text});
}

/// Compares the keys at the revision of a compaction, which are all that is left of the history before it.
base::Result<std::optional<HistoryDifference>> compare_compacted(Context& context, Source& a, Source& b,
                                                                 std::int64_t revision) {
  ETCDPP_ASSIGN(const KeySpace left, key_space_at(context, a, revision, context.options.prefix));
  ETCDPP_ASSIGN(const KeySpace right, key_space_at(context, b, revision, context.options.prefix));
  const auto [in_a, in_b] = std::ranges::mismatch(left.keys, right.keys, [](const auto& x, const auto& y) {
    return x.first == y.first && differing_fields(x.second, y.second).empty();
  });
  const bool a_ends = in_a == left.keys.end(), b_ends = in_b == right.keys.end();
  if (a_ends && b_ends) return std::optional<HistoryDifference>();
  const base::BytesView key = a_ends || (!b_ends && in_b->first < in_a->first) ? in_b->first : in_a->first;
  return std::optional(HistoryDifference{revision, true, base::Bytes(key),
                                         !a_ends && in_a->first == key ? state_text(in_a->second) : "absent",
                                         !b_ends && in_b->first == key ? state_text(in_b->second) : "absent"});
}

}  // namespace

base::Result<std::optional<HistoryDifference>> first_difference(const Context& context, Source& a, Source& b) {
  Context uncounted = context;
  std::int64_t compacted = 0, reached_by_both = INT64_MAX;
  for (Source* source : {&a, &b}) {
    ETCDPP_ASSIGN(const CompactionMarks marks, read_compaction_marks(*source));
    ETCDPP_ASSIGN(const std::int64_t newest, newest_revision(*source));
    compacted = std::max(compacted, marks.in_force());
    reached_by_both = std::min(reached_by_both, newest);
  }
  // One database ends before the history of the other begins.
  if (reached_by_both < compacted) return std::optional<HistoryDifference>();
  if (compacted > 0) {
    auto found = compare_compacted(uncounted, a, b, compacted);
    if (!found || *found) return found;
  }
  return compare_changes(uncounted, a, b, compacted);
}

}  // namespace etcdpp::inspect::database
