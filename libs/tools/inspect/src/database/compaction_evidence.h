#pragma once

#include <cstdint>
#include <deque>
#include <unordered_map>
#include <utility>
#include <vector>

#include <etcdpp/inspect/database/source.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::inspect::database {

/// Decides about rows of bucket `key` that were found outside of its tree: whether they belong to it, or a compaction
/// had removed them.
///
/// bbolt and LMDB leave old pages where they were, so lost rows can be taken from there. But the same pages also
/// contain what a compaction to revision C has removed: superseded values and deleted keys. Rows above C were never
/// removed. For rows at or below C, the tree of an earlier commit decides, if there is a valid one. Otherwise, a put is
/// taken unless something shows that it was removed:
///
///  - A newer row of the same key, put or tombstone, also exists at or below C.
///  - The next row of the key above C does not continue it (create revision and version).
///  - Some leaf has rows before and after it, but not the row itself. Rows are only appended, and only a compaction
///    removes any.
///
/// A row that is taken in this way may still be a deleted key or an older value, because the page that would show it
/// may have been overwritten. Such rows are called unproven.
///
/// Order of calls: add() with every row of a first pass over the file, add_tree_row() with the rows of the tree in a
/// second pass, offer_earlier_tree(), decide(). Threads: one. Memory: about 100 bytes for each row outside of the tree.
class CompactionEvidence {
 public:
  /// Takes a row of any bucket. The compaction marks are in bucket `meta`.
  void add(const SavedRow& row);
  /// The revision C, or 0 before the first compaction.
  std::int64_t compacted() const { return compacted_; }
  /// Whether there is a row at or below C that may belong to the tree.
  bool has_candidates() const { return has_candidates_ && compacted_ > 0; }

  /// Takes a row of the tree in the second pass. It may be newer than a candidate of the same key.
  void add_tree_row(const SavedRow& row);
  /// Takes the rows at or below C of an earlier commit with the same compaction. If there are several such trees, the
  /// one with the most rows is used, because one with fewer has lost some too.
  void offer_earlier_tree(std::vector<mvcc::Revision> rows);

  enum class Verdict { kBelongs, kUnproven, kRemoved };
  void decide();
  /// The verdict about a row that was found outside of the tree.
  Verdict verdict(base::BytesView row_key) const;
  /// Whether a row of the tree is known to have been removed, according to the earlier tree. The root then leads to a
  /// page from before the compaction.
  bool is_stale(base::BytesView row_key) const;

 private:
  struct Known {
    mvcc::RowKey at;
    std::int64_t created = 0;
    std::int64_t version = 0;
    /// The number of leaves outside of the tree that have this row.
    std::uint32_t leaves = 0;
    bool in_tree = false;
    /// The tree is damaged where this row would be.
    bool in_damaged_range = false;
    /// A row of etcdpp's format that is so large that it takes several pages.
    bool in_parts = false;
  };
  /// The first and the last row of each leaf.
  class Leaves {
   public:
    void add(std::uint64_t page, const mvcc::Revision& revision);
    void sort();
    /// The number of leaves that have the row, or rows before and after it.
    std::size_t around(const mvcc::Revision& revision) const;

   private:
    std::vector<mvcc::Revision> first_, last_;
    std::uint64_t page_ = 0;
  };

  void group_by_key();
  bool earlier_tree_has(const mvcc::Revision& revision) const;
  void merge_copies(std::vector<Known>& rows);
  Verdict judge(const std::vector<Known>& rows, std::size_t i) const;

  std::int64_t compacted_ = 0;
  bool mark_in_tree_ = false;
  bool has_candidates_ = false;
  /// The rows of the first pass. Grouping them is costly, and needed only if there are candidates.
  std::deque<std::pair<std::uint64_t, Known>> ungrouped_;
  /// The rows from outside of the tree, and the rows of the tree with the same key, by the hash of the key.
  std::unordered_map<std::uint64_t, std::vector<Known>> keys_;
  Leaves tree_leaves_, other_leaves_;
  std::uint64_t tree_rows_ = 0;
  std::vector<mvcc::Revision> earlier_rows_;
  std::vector<std::pair<mvcc::Revision, Verdict>> verdicts_;
};

}  // namespace etcdpp::inspect::database
