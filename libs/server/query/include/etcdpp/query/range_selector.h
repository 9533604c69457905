#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/query/row_sorter.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Chooses the rows of an answer that is filtered by revisions, or is not in the order of keys. It works in slices,
/// each with its own RangeReader, so that no thread or View is held for long. Then it returns the rows one by one.
///
/// Memory: memory_for() while rows are chosen. When they are in order, it is kBytesPerArrangedKey for each row that was
/// not returned yet. It keeps no keys, and only one or two values at a time.
///
/// Order: walk() until it returns true, arrange() until it returns true, and then append_next() until done(). The
/// revision must be pinned during all of that. Threads: one at a time.
///
/// The results are those of etcd (docs/COMPATIBILITY.md). Filters come before the order, and the order before the
/// limit. Rows with equal sort keys are in the order of their keys. If there is a target without an order, the order is
/// ascending, but the range is first cut to limit + 1 keys.
class RangeSelector {
 public:
  /// Whether a request needs this class. Otherwise, the rows are those of the range in the order of keys, up to the
  /// limit.
  static bool needed(const etcdserverpb::RangeRequest& request);
  /// The largest amount of memory for choosing rows, in a range with this many keys.
  static std::size_t memory_for(const etcdserverpb::RangeRequest& request, std::int64_t keys);
  static constexpr std::size_t kBytesPerArrangedKey = sizeof(mvcc::Revision);

  /// Reads the state before the change `before`. For the state of a whole revision, use mvcc::behind(revision).
  RangeSelector(const etcdserverpb::RangeRequest& request, mvcc::Revision before);

  /// Looks at about `budget` keys. Returns true when all rows of the answer are known.
  base::Result<bool> walk(const mvcc::RangeReader& reader, std::size_t budget);
  /// Sorts about `budget` rows at a time. Returns true when all rows are in order.
  base::Result<bool> arrange(const mvcc::RangeReader& reader, std::size_t budget);
  /// Does both completely, for ranges with few keys.
  base::Result<> choose_all(const mvcc::RangeReader& reader);
  /// Skips the next rows, because the client already has them.
  void skip(std::size_t rows) { rows_.resize(rows_.size() - rows); }
  /// Drops all rows except the next ones. They must be chosen again later.
  void trim(std::size_t rows) {
    if (rows_.size() <= rows) return;
    rows_.erase(rows_.begin(), rows_.end() - static_cast<std::ptrdiff_t>(rows));
    rows_.shrink_to_fit();
    trimmed_ = true;
  }
  bool trimmed() const { return trimmed_; }
  /// Appends the next row as an element of RangeResponse.kvs.
  base::Result<> append_next(const mvcc::RangeReader& reader, std::string& out);
  /// The same, unless the row must come from the disk (mvcc::RowPrefetch). Then it waits_for_disk().
  base::Result<> append_next_if_cached(const mvcc::RangeReader& reader, std::string& out);
  bool waits_for_disk() const { return prefetch_.waits(); }

  bool done() const { return rows_.empty(); }
  /// The number of sorted rows that were not returned yet.
  std::size_t rows() const { return rows_.size(); }
  /// The number of bytes that append_next() appends for all rows together.
  std::int64_t total_bytes() const { return total_bytes_; }
  /// Whether the limit has cut the answer.
  bool more() const { return limit_ > 0 && matched_ > limit_; }

 private:
  bool matches(const mvcc::KeyState& state) const;
  base::Result<> keep(const mvcc::RangeReader& reader, const mvcc::KeyState& state);
  /// Whether a row comes after all rows that the limit allows.
  bool behind_cut(const ChosenRow& row, base::BytesView value) const;
  base::Result<bool> sort(const mvcc::RangeReader& reader, std::size_t budget);
  /// Drops the rows that exceed the limit.
  base::Result<> cut(const mvcc::RangeReader& reader);

  const etcdserverpb::RangeRequest request_;
  const mvcc::Revision before_;
  const std::int64_t limit_;
  const bool sorted_;
  const bool descends_;
  std::int64_t stop_at_ = 0;  // after this many matches, the rest of the range does not matter; 0 means never
  std::size_t room_;          // the number of rows that are kept before the limit is applied
  base::Bytes next_key_;
  bool walked_ = false;

  ChosenRows kept_;
  RowSorter sorter_;
  bool cut_due_ = false;      // more rows are kept than the limit allows
  bool sorting_ = false;
  bool in_order_ = false;
  bool cut_known_ = false;    // the last row that the limit allows is known
  std::uint64_t cut_at_ = 0;  // the order of that row
  std::string cut_value_;     // the value of that row, if it matters
  std::deque<mvcc::Revision> rows_;  // in order; the next row is at the end
  mvcc::RowPrefetch prefetch_;
  bool trimmed_ = false;
  std::int64_t matched_ = 0;
  std::int64_t total_bytes_ = 0;
};

}  // namespace etcdpp::server
