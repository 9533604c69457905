#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "salvaged_copy.h"

namespace etcdpp::recovery {

/// The rows that one database had before its damage, as far as all copies tell. It points into these copies.
struct MergePlan {
  struct Row {
    const SalvagedCopy* copy;
    const SalvagedCopy::Change* change;
  };
  /// In the order of their revisions. The compaction is carried out, even if the database had not finished it.
  std::vector<Row> changes;
  SmallRows small;
  /// How many rows come from each other database, by its path.
  std::map<std::string, std::size_t> supplied;

  /// Where no copy tells which rows there were.
  RowRanges key_gaps, small_gaps;
  /// Values that may have been deleted or overwritten before the compaction: those that are used, and those that are
  /// not, because only a database from before that compaction has them.
  std::vector<Row> unproven, left_out;
  /// Copies that have another change at the same revision. Nothing is taken from them.
  std::vector<const SalvagedCopy*> contradicting;
  /// Whether one of the copies that were used may have damage outside its gaps.
  bool may_hide_damage = false;

  bool has_change(const base::Bytes& position) const;
  bool complete() const { return key_gaps.empty() && small_gaps.empty() && unproven.empty() && left_out.empty(); }
};

/// Plans to complete `target`, which is one of `copies`, by the rules in merge.h. This function is pure.
MergePlan plan_merge(const SalvagedCopy& target, const std::vector<SalvagedCopy>& copies);

}  // namespace etcdpp::recovery
