#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::server {

/// A row that was chosen for an answer, without its key and value.
struct ChosenRow {
  std::uint64_t order;         ///< The sort key. For a value, these are its first bytes (see RowSorter::order_of).
  mvcc::Revision modified;     ///< This identifies the row.
  std::uint32_t ordinal;       ///< This decides the order of rows with equal sort keys.
  std::uint32_t framed_bytes;  ///< The number of bytes that the row adds to the answer.
};
using ChosenRows = std::deque<ChosenRow>;  // in blocks, so that memory is released while rows are removed

/// Sorts rows in ascending order, in slices. It is a quicksort that keeps its open intervals in a list instead of on
/// the stack.
///
/// Rows that are sorted by value contain only the first eight bytes of it. Rows that are equal so far are compared with
/// the value of one row, which is chosen at random, in a single pass. For each value, the result is a number to sort
/// by: on which side of the chosen value it is, after how many common bytes it differs, and which bytes follow. Only
/// rows that are still equal need another pass. So each value is read about once if the values are equal, and O(log n)
/// times in the worst case, however long they are.
///
/// Memory: one value, and a few words per level. Threads: one at a time.
class RowSorter {
 public:
  /// With `by_value`, rows with the same `order` are compared by their values. With `descending`, the largest value
  /// comes first; the caller must have inverted `order`, as order_of() does.
  RowSorter(bool by_value, bool descending) : by_value_(by_value), descending_(descending) {}

  /// The sort key for the beginning of a value.
  static std::uint64_t order_of(base::BytesView value, bool descending);

  void begin(const ChosenRows& rows);
  /// Looks at about `budget` rows, or more if a pass over many rows is due. Returns true when all rows are in order.
  base::Result<bool> step(const mvcc::RangeReader& reader, ChosenRows& rows, std::size_t budget);

 private:
  enum class What : unsigned char {
    kSort,     // sorts by `order` and `ordinal`
    kSplit,    // finds rows with equal `order`, whose values must be compared
    kCompare,  // compares values with that of the row `pivot`
    kRestore,  // restores the `order` from before the comparison
  };
  struct Task {
    What what;
    bool compared = false;  // kSplit: `order` is the result of a comparison with a pivot
    std::size_t begin = 0, end = 0;
    std::size_t next = 0;      // kCompare: the first row that has not been compared yet
    std::uint64_t order = 0;   // only for kRestore
  };

  std::size_t sort(ChosenRows& rows, const Task& task);
  std::size_t split(const ChosenRows& rows, Task task);
  base::Result<std::size_t> compare(const mvcc::RangeReader& reader, ChosenRows& rows, Task task, std::size_t budget);
  std::size_t draw(std::size_t begin, std::size_t end);

  const bool by_value_;
  const bool descending_;
  std::vector<Task> tasks_;  // the last task is the next one
  std::string pivot_;
  std::uint64_t drawn_ = 0x9e3779b97f4a7c15;
};

/// The value of a row. It is valid as long as the reader, or until its transaction forgets joined rows.
base::Result<base::BytesView> value_of(const mvcc::RangeReader& reader, mvcc::Revision modified);

}  // namespace etcdpp::server
