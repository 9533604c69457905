#include <etcdpp/query/txn_comparison.h>

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include <etcdpp/mvcc/key_value.h>

namespace etcdpp::server {

namespace {

using etcdserverpb::Compare;

template <typename T>
int three_way(const T& a, const T& b) {
  return a < b ? -1 : a > b ? 1 : 0;
}

bool outcome(Compare::CompareResult wanted, int order) {
  switch (wanted) {
    case Compare::EQUAL: return order == 0;
    case Compare::NOT_EQUAL: return order != 0;
    case Compare::GREATER: return order > 0;
    case Compare::LESS: return order < 0;
    default: return true;  // as in etcd, a comparison with an unknown result type is true
  }
}

bool fits(const Compare& c, const mvcc::KeyValue& kv) {
  int order = 0;
  switch (c.target()) {
    case Compare::VALUE: order = three_way<std::string_view>(kv.value, c.value()); break;
    case Compare::CREATE: order = three_way(kv.create_revision, c.create_revision()); break;
    case Compare::MOD: order = three_way(kv.mod_revision, c.mod_revision()); break;
    case Compare::VERSION: order = three_way(kv.version, c.version()); break;
    case Compare::LEASE: order = three_way(kv.lease, c.lease()); break;
    default: break;  // an unknown target compares as equal
  }
  return outcome(c.result(), order);
}

bool needs_row(const Compare& c) { return c.target() == Compare::VALUE || c.target() == Compare::LEASE; }

/// Keys that were last modified before this revision cannot make the comparison false. For example, "nothing has
/// changed since" depends only on changed keys.
std::int64_t fails_only_since(const Compare& c) {
  if (c.result() != Compare::LESS && c.result() != Compare::NOT_EQUAL) return 0;
  if (c.target() == Compare::MOD) return c.mod_revision();
  if (c.target() == Compare::CREATE) return c.create_revision();
  return 0;
}

}  // namespace

base::Result<bool> TxnComparison::holds_for(const mvcc::RangeReader& reader, const mvcc::KeyState& state) const {
  mvcc::KeyValue kv{.key = state.key,
                    .create_revision = state.create_revision,
                    .mod_revision = state.modified.main,
                    .version = state.version,
                    .value = {}};
  if (!needs_row(compare_)) return fits(compare_, kv);
  ETCDPP_ASSIGN(const base::BytesView row, reader.row(state.modified, state.row_bytes));
  ETCDPP_ASSIGN(kv, mvcc::decode_key_value(row));
  const bool held = fits(compare_, kv);
  reader.transaction().forget_joined();
  return held;
}

base::Result<std::optional<bool>> TxnComparison::step(const mvcc::RangeReader& reader, std::size_t budget) {
  // A missing key has zeros for its numbers, but no value to compare.
  const auto missing = [&] { return compare_.target() != Compare::VALUE && fits(compare_, {}); };
  if (compare_.range_end().empty()) {
    const auto state = reader.view().index.get(compare_.key(), revision_);
    if (!state) return std::optional(missing());
    ETCDPP_ASSIGN(const bool held, holds_for(reader, *state));
    return std::optional(held);
  }
  const auto range = mvcc::KeyRange::of(compare_.key(), compare_.range_end()).starting_at(next_key_);
  mvcc::IndexCursor cursor(reader.view().index, range, revision_);
  cursor.end_slice_at(std::max<std::size_t>(budget, 1));
  if (found_ || held_until_ > 0) cursor.may_skip_older_than(std::max(fails_only_since(compare_), held_until_ + 1));
  mvcc::KeyState state;
  while (cursor.next(state)) {
    ETCDPP_ASSIGN(const bool held, holds_for(reader, state));
    if (!held) {
      failed_for_.emplace(state.key);
      return std::optional(false);
    }
    if (!std::exchange(found_, true)) cursor.may_skip_older_than(std::max(fails_only_since(compare_), held_until_ + 1));
  }
  if (!cursor.slice_ended()) {
    // Keys that were skipped count too.
    const bool any = found_ || (held_until_ > 0 && reader.view().index.count(mvcc::KeyRange::of(compare_.key(), compare_.range_end()), revision_) > 0);
    return std::optional(any || missing());
  }
  next_key_.assign(cursor.last_key());
  next_key_.push_back('\0');
  return std::optional<bool>();
}

base::Result<bool> TxnComparison::holds(const mvcc::RangeReader& reader, const Compare& compare, const ComparisonMemo* memo) {
  TxnComparison comparison(compare, reader.view().revision);
  if (memo && !compare.range_end().empty()) {
    const auto known = memo->find(compare);
    if (known && !known->fails_for) comparison.held_until_ = known->revision;
    if (known && known->fails_for) {
      const auto state = reader.view().index.get(*known->fails_for, comparison.revision_);
      if (state) {
        ETCDPP_ASSIGN(const bool held, comparison.holds_for(reader, *state));
        if (!held) return false;
      }
    }
  }
  ETCDPP_ASSIGN(const std::optional<bool> held, comparison.step(reader, std::numeric_limits<std::size_t>::max()));
  return *held;
}

namespace {

/// Comparisons of single keys come first. If one of them is false, no range has to be read.
base::Result<bool> all_hold(const mvcc::RangeReader& reader, const etcdserverpb::TxnRequest& txn, const ComparisonMemo* memo) {
  base::Result<bool> all = true;
  for (const bool ranges : {false, true}) {
    for (const etcdserverpb::Compare& compare : txn.compare()) {
      if (compare.range_end().empty() == ranges) continue;
      const base::Result<bool> held = TxnComparison::holds(reader, compare, memo);
      // A corrupt row does not matter if another comparison is false.
      if (!held) all = held;
      else if (!*held) return false;
    }
  }
  return all;
}

}  // namespace

base::Result<> choose_path(const mvcc::RangeReader& reader, const etcdserverpb::TxnRequest& txn, const ComparisonMemo* memo, Path& path) {
  ETCDPP_ASSIGN(const bool succeeded, all_hold(reader, txn, memo));
  path.push_back(succeeded);
  for (const etcdserverpb::RequestOp& op : branch(txn, succeeded))
    if (op.has_request_txn()) ETCDPP_TRY(choose_path(reader, op.request_txn(), memo, path));
  return {};
}

}  // namespace etcdpp::server
