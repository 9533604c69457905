#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/query/comparison_memo.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// A comparison of a transaction. It may concern all keys of a range. It ends at the first key for which it is false.
/// It reads rows only for data that the index does not have (values and leases), and holds at most one row.
///
/// Threads: one at a time. The request must outlive it.
class TxnComparison {
 public:
  /// The comparison uses the state after main revision `revision`.
  TxnComparison(const etcdserverpb::Compare& compare, std::int64_t revision) : compare_(compare), revision_(revision), next_key_(compare.key()) {}

  /// Looks at about `budget` keys. If the result is empty, there are more.
  base::Result<std::optional<bool>> step(const mvcc::RangeReader& reader, std::size_t budget);
  /// The key that made the comparison false. Empty if there is none.
  const std::optional<base::Bytes>& failed_for() const { return failed_for_; }
  /// Evaluates the whole comparison. If there is a `memo`, known results are used.
  static base::Result<bool> holds(const mvcc::RangeReader& reader, const etcdserverpb::Compare& compare, const ComparisonMemo* memo);

 private:
  base::Result<bool> holds_for(const mvcc::RangeReader& reader, const mvcc::KeyState& state) const;

  const etcdserverpb::Compare& compare_;
  const std::int64_t revision_;
  base::Bytes next_key_;
  bool found_ = false;
  std::int64_t held_until_ = 0;  // the comparison is true for keys that have not changed since this revision
  std::optional<base::Bytes> failed_for_;
};

/// For each transaction on the chosen path, in order: whether it takes its first branch. All comparisons use the state
/// before the transaction, also those of nested transactions.
using Path = std::vector<bool>;

inline const auto& branch(const etcdserverpb::TxnRequest& txn, bool succeeded) { return succeeded ? txn.success() : txn.failure(); }

/// Appends the choices of `txn` and of the transactions within it to `path`.
base::Result<> choose_path(const mvcc::RangeReader& reader, const etcdserverpb::TxnRequest& txn, const ComparisonMemo* memo, Path& path);

}  // namespace etcdpp::server
