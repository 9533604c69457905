#include <etcdpp/mvcc/row_prefetch.h>

#include <utility>
#include <vector>

#include <etcdpp/mvcc/range_reader.h>

namespace etcdpp::mvcc {

namespace {

/// Rows are faster to read together. But if they are not in memory after all, the thread waits for each of them.
constexpr std::size_t kMaxRowsInGroup = 8;
/// A group that takes longer than this, plus a nanosecond for each byte, has probably come from the disk.
constexpr std::chrono::microseconds kMaxCachedReadTime{100};
constexpr std::size_t kMaxPrefetchedRows = 128;
/// After this time, a missing row is read all the same. A page that the disk cannot deliver never arrives.
constexpr std::chrono::milliseconds kMaxPrefetchWait{100};

}  // namespace

void RowPrefetch::request(const RangeReader& reader, const NextRows& next_rows) {
  std::vector<RowKeyBytes> keys;
  keys.reserve(kMaxPrefetchedRows);
  while (keys.size() < kMaxPrefetchedRows) {
    const std::optional<Revision> next = next_rows();
    if (!next) break;
    keys.emplace_back(*next, false);
  }
  // A row that is still in a write buffer leads to the last leaf, which is in memory.
  const std::vector<base::BytesView> views(keys.begin(), keys.end());
  in_memory_ = reader.transaction().request_rows(views);
  has_missed_ |= in_memory_ < keys.size();
  if (!has_missed_ || keys.empty()) in_memory_ = kAll;
  if (in_memory_ > 0) return waits_since_.reset();
  const Clock::time_point now = Clock::now();
  if (!waits_since_) waits_since_ = now;
  if (now - *waits_since_ >= kMaxPrefetchWait) in_memory_ = 1;
}

void RowPrefetch::was_read(std::size_t rows, std::size_t bytes) {
  const bool slow = Clock::now() - begun_ > kMaxCachedReadTime + std::chrono::nanoseconds(bytes);
  // A file system with a cache of its own, such as ZFS, reports rows as missing that it delivers at once.
  if (std::exchange(waits_since_, std::nullopt) && !slow) useless_ = true;
  in_memory_ = useless_ ? kAll : slow ? 0 : in_memory_ - rows;
  group_ = std::min(2 * group_, kMaxRowsInGroup);
}

}  // namespace etcdpp::mvcc
