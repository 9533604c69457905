#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

/// A row with a right checksum that salvage has found.
struct SalvagedRow {
  Bucket bucket = Bucket::kKey;
  base::BytesView key;
  base::BytesView value;
  std::uint64_t page = 0;
  /// Whether the newest meta page leads to this row. Other rows may belong to any earlier commit, because LMDB leaves
  /// old pages where they are.
  bool in_tree = true;
  /// Whether the row is too large for one page and is stored in parts. `page` then has its first part.
  bool in_parts = false;
};

/// A part of the file that cannot be reached or trusted any more.
struct SalvageLoss {
  std::uint64_t page = 0;
  /// The position in the file.
  std::uint64_t offset = 0;
  std::string what;
  /// The lost keys are those of `tree` with first ≤ key < end, in the form in which the tree stores them. An empty
  /// `tree` means all trees. Without an `end`, the range includes the last key.
  std::string tree;
  base::Bytes first;
  std::optional<base::Bytes> end;
};

struct SalvageReport {
  std::uint64_t rows_in_tree = 0;
  std::uint64_t rows_outside = 0;
  /// The first kMostLosses losses. `loss_count` is the number of all.
  std::vector<SalvageLoss> losses;
  std::uint64_t loss_count = 0;
  static constexpr std::size_t kMostLosses = 10'000;

  /// Whether a row from outside the trees may be one of the lost rows.
  bool may_have_lost(Bucket bucket, base::BytesView key) const;
};

/// The name of the tree that stores a row, and the key that the row has there. SalvageLoss uses both.
struct PlaceInTree {
  const char* tree;
  base::Bytes key;
};
PlaceInTree place_in_tree(Bucket bucket, base::BytesView key);

/// salvage() finds every row with a right checksum in a damaged database, even without a valid meta page. Its first
/// pass visits the rows that the trees still reach. If something is lost, a second pass visits the rows on leaf pages
/// outside the trees, and the caller picks those that were lost. The file is read without LMDB and without locks.
///
/// Order: the rows of a tree are ordered by key. The rows outside the trees have no order.
/// Threads: one.
/// Memory: one bit per page, the pages of one path, one row, and the places of the parts of incomplete large rows.
/// Errors: those of reading the file, and those of the visitor.
using SalvageVisitor = std::function<base::Result<>(const SalvagedRow& row)>;
/// Called once, after the first pass, with everything that is lost.
using LossVisitor = std::function<base::Result<>(const SalvageReport& report)>;
base::Result<SalvageReport> salvage(base::Env& env, const std::string& path, const SalvageVisitor& visit,
                                    const LossVisitor& lost = {});

}  // namespace etcdpp::backend
