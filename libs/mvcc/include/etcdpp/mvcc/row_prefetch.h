#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>

#include <etcdpp/mvcc/revision.h>

namespace etcdpp::mvcc {

class RangeReader;

/// Lets a list wait for the disk without blocking its thread, and has its next rows read from the disk meanwhile.
///
/// It costs a system call to learn whether a page is in memory, so a list first assumes that its rows are. If a few
/// rows took as long as a read from a disk, it checks the next ones. If one of these is missing, it checks all further
/// rows.
///
/// Order: may_read(), read up to that many rows, and was_read(). If may_read() returns 0, end the slice, and try again
/// after kRetryAfter. Threads: one at a time.
class RowPrefetch {
 public:
  static constexpr std::chrono::milliseconds kRetryAfter{1};

  /// Returns the revision of each following row in turn, beginning with the one that is read next.
  using NextRows = std::function<std::optional<Revision>()>;
  /// How many of the next rows can be read without waiting. `next_rows` makes a NextRows, and is rarely called.
  template <typename MakeNextRows>
  std::size_t may_read(const RangeReader& reader, const MakeNextRows& next_rows) {
    if (in_memory_ == 0) request(reader, next_rows());
    begun_ = Clock::now();
    return std::min(in_memory_, group_);
  }
  void was_read(std::size_t rows, std::size_t bytes);
  /// Whether the last may_read() has returned 0.
  bool waits() const { return in_memory_ == 0 && waits_since_.has_value(); }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kAll = ~std::size_t{0};

  void request(const RangeReader& reader, const NextRows& next_rows);

  std::size_t in_memory_ = kAll;  // the number of following rows that are taken to be in memory
  std::size_t group_ = 1;
  Clock::time_point begun_;
  std::optional<Clock::time_point> waits_since_;
  bool has_missed_ = false;
  bool useless_ = false;
};

}  // namespace etcdpp::mvcc
