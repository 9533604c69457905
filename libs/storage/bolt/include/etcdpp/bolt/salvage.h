#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/bolt/verify.h>

namespace etcdpp::bolt {

/// A row that salvage has found.
struct SalvagedRow {
  /// Empty if the row was found on a page that belongs to no tree. Such a page does not say to which bucket it belongs.
  base::BytesView bucket;
  base::BytesView key;
  base::BytesView value;
  std::uint64_t page = 0;
  /// Whether the newest meta page leads to this row. Other rows may belong to any earlier commit, because bbolt leaves
  /// old pages where they are.
  bool in_tree = true;
  /// Whether the row is on one of the pages in SalvageReport::strays.
  bool stray = false;
};

/// A range of keys that cannot be reached, because the tree above them is damaged.
struct LostRange {
  /// Empty if the list of buckets itself is lost, and with it all buckets.
  base::Bytes bucket;
  base::Bytes first;
  /// The first key after the range. Without it, the range goes to the end of the bucket.
  std::optional<base::Bytes> end;
  Problem why;

  bool covers(base::BytesView bucket_name, base::BytesView key) const {
    return bucket.empty() || (bucket == bucket_name && key >= first && (!end || key < *end));
  }
};

struct SalvageReport {
  std::uint64_t page_size = 0;
  std::uint64_t rows_in_tree = 0;
  std::uint64_t rows_outside = 0;
  std::uint64_t pages_outside = 0;
  /// The first kMostLost ranges. `lost_count` is the total number.
  std::vector<LostRange> lost;
  std::uint64_t lost_count = 0;
  /// Leaf pages that no tree reaches, although a valid free list does not contain them. They belong to the newest
  /// commit, and the pages that led to them are lost. At most kMostLost are listed; `stray_count` is the total number.
  /// A file without a free list, as etcd writes it on Linux, has none.
  std::vector<Problem> strays;
  std::uint64_t stray_count = 0;
  static constexpr std::size_t kMostLost = 10'000;
};

/// Finds every readable row of a database in any state, even without a valid meta page. It works in two parts:
///
/// 1. It hands out the rows that the trees still reach, in the order of bucket and key. Of a damaged leaf, it takes the
///    readable rows.
/// 2. Only if something is lost, it hands out the rows on leaf pages that no tree reaches.
///
/// The caller decides which rows of the second part to use: those in a lost range, and those on stray pages.
/// Threads: one. Memory: two bits per page, and the pages of one path. Errors: those of reading the file, and those of
/// the visitor.
using SalvageVisitor = std::function<base::Result<>(const SalvagedRow& row)>;
/// Called once, between the two parts, with everything that is lost. If it returns true, the second part runs even if
/// nothing is lost.
using LossVisitor = std::function<base::Result<bool>(const SalvageReport& report)>;
base::Result<SalvageReport> salvage(base::Env& env, const std::string& path, const SalvageVisitor& visit,
                                    const LossVisitor& lost = {});

}  // namespace etcdpp::bolt
