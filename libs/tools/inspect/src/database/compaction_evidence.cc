#include "compaction_evidence.h"

#include <algorithm>

#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/key_value.h>

#include "key_rows.h"

namespace etcdpp::inspect::database {

void CompactionEvidence::Leaves::add(std::uint64_t page, const mvcc::Revision& revision) {
  if (page != page_ || first_.empty()) {
    first_.push_back(revision);
    last_.push_back(revision);
    page_ = page;
  }
  first_.back() = std::min(first_.back(), revision);
  last_.back() = std::max(last_.back(), revision);
}

void CompactionEvidence::Leaves::sort() {
  std::sort(first_.begin(), first_.end());
  std::sort(last_.begin(), last_.end());
}

std::size_t CompactionEvidence::Leaves::around(const mvcc::Revision& revision) const {
  const auto begun = std::upper_bound(first_.begin(), first_.end(), revision) - first_.begin();
  const auto ended = std::lower_bound(last_.begin(), last_.end(), revision) - last_.begin();
  return static_cast<std::size_t>(begun - ended);
}

void CompactionEvidence::add(const SavedRow& row) {
  if (row.bucket == Bucket::kMeta && (row.key == mvcc::kScheduledCompactRevKey || row.key == mvcc::kFinishedCompactRevKey)) {
    const auto mark = mvcc::decode_row_key(row.value);
    // The marks of earlier commits are used only if those of the newest commit are lost.
    if (!mark || (mark_in_tree_ && !row.in_tree)) return;
    compacted_ = row.in_tree && !mark_in_tree_ ? mark->revision.main : std::max(compacted_, mark->revision.main);
    mark_in_tree_ |= row.in_tree;
  }
  if (row.bucket != Bucket::kKey) return;
  const auto at = mvcc::decode_row_key(row.key);
  const auto kv = mvcc::decode_key_value(row.value);
  if (!at || !kv) return;
  if (row.in_tree) {
    tree_leaves_.add(row.page, at->revision);
    return;
  }
  if (!row.in_parts) other_leaves_.add(row.page, at->revision);
  has_candidates_ |= row.lost;
  ungrouped_.emplace_back(value_hash(kv->key), Known{.at = *at,
                                                     .created = kv->create_revision,
                                                     .version = kv->version,
                                                     .leaves = 1,
                                                     .in_damaged_range = row.in_damaged_range,
                                                     .in_parts = row.in_parts});
}

void CompactionEvidence::group_by_key() {
  if (ungrouped_.empty()) return;
  keys_.reserve(ungrouped_.size());
  for (; !ungrouped_.empty(); ungrouped_.pop_front()) keys_[ungrouped_.front().first].push_back(ungrouped_.front().second);
}

void CompactionEvidence::add_tree_row(const SavedRow& row) {
  const auto at = mvcc::decode_row_key(row.key);
  const auto kv = mvcc::decode_key_value(row.value);
  if (!at || !kv) return;
  group_by_key();
  tree_rows_ += at->revision.main <= compacted_;
  if (const auto there = keys_.find(value_hash(kv->key)); there != keys_.end())
    there->second.push_back({.at = *at, .created = kv->create_revision, .version = kv->version, .in_tree = true});
}

void CompactionEvidence::offer_earlier_tree(std::vector<mvcc::Revision> rows) {
  if (rows.size() > std::max<std::size_t>(earlier_rows_.size(), tree_rows_)) earlier_rows_ = std::move(rows);
}

bool CompactionEvidence::earlier_tree_has(const mvcc::Revision& revision) const {
  return std::binary_search(earlier_rows_.begin(), earlier_rows_.end(), revision);
}

bool CompactionEvidence::is_stale(base::BytesView row_key) const {
  const auto at = mvcc::decode_row_key(row_key);
  return at && !earlier_rows_.empty() && at->revision.main <= compacted_ && !earlier_tree_has(at->revision);
}

void CompactionEvidence::merge_copies(std::vector<Known>& rows) {
  std::sort(rows.begin(), rows.end(), [](const Known& a, const Known& b) { return a.at.revision < b.at.revision; });
  std::size_t kept = 0;
  for (std::size_t i = 1; i < rows.size(); ++i) {
    if (rows[i].at.revision != rows[kept].at.revision) {
      rows[++kept] = rows[i];
      continue;
    }
    rows[kept].leaves += rows[i].leaves;
    rows[kept].in_tree |= rows[i].in_tree;
    rows[kept].in_parts |= rows[i].in_parts;
  }
  rows.resize(kept + 1);
}

void CompactionEvidence::decide() {
  group_by_key();
  tree_leaves_.sort();
  other_leaves_.sort();
  for (auto& [hash, rows] : keys_) {
    merge_copies(rows);
    for (std::size_t i = 0; i < rows.size(); ++i)
      if (!rows[i].in_tree && rows[i].at.revision.main <= compacted_) verdicts_.emplace_back(rows[i].at.revision, judge(rows, i));
  }
  std::sort(verdicts_.begin(), verdicts_.end());
}

CompactionEvidence::Verdict CompactionEvidence::judge(const std::vector<Known>& rows, std::size_t i) const {
  const Known& row = rows[i];
  if (!earlier_rows_.empty()) return earlier_tree_has(row.at.revision) ? Verdict::kBelongs : Verdict::kRemoved;
  if (row.at.tombstone) return Verdict::kRemoved;
  if (i + 1 < rows.size()) {
    const Known& next = rows[i + 1];
    if (next.at.revision.main <= compacted_) return Verdict::kRemoved;
    if (!next.at.tombstone && (next.created != row.created || next.version != row.version + 1)) return Verdict::kRemoved;
  }
  if (!row.in_parts) {
    if (other_leaves_.around(row.at.revision) > row.leaves) return Verdict::kRemoved;
    if (!row.in_damaged_range && tree_leaves_.around(row.at.revision) > 0) return Verdict::kRemoved;
  }
  return Verdict::kUnproven;
}

CompactionEvidence::Verdict CompactionEvidence::verdict(base::BytesView row_key) const {
  const auto at = mvcc::decode_row_key(row_key);
  if (!at || at->revision.main > compacted_) return Verdict::kBelongs;
  const auto there = std::lower_bound(verdicts_.begin(), verdicts_.end(), std::pair(at->revision, Verdict::kBelongs));
  return there == verdicts_.end() || there->first != at->revision ? Verdict::kRemoved : there->second;
}

}  // namespace etcdpp::inspect::database
