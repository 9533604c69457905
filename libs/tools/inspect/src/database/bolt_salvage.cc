// Salvages a damaged bbolt file: the rows of its trees, and from pages outside of them the rows that the trees have
// lost.

#include <algorithm>
#include <optional>
#include <vector>

#include <etcdpp/bolt/salvage.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/revision.h>

#include "bolt_history.h"
#include "lost_ranges.h"
#include "row_guess.h"

namespace etcdpp::inspect::database {

namespace {

// Finds missing rows of bucket `key`. This is possible because every main revision above the last compaction has a row.
class History {
 public:
  // Takes the rows of the trees in order.
  void look_at(Bucket bucket, base::BytesView key, base::BytesView value) {
    if (bucket == Bucket::kMeta && (key == mvcc::kScheduledCompactRevKey || key == mvcc::kFinishedCompactRevKey)) {
      if (const auto mark = mvcc::decode_row_key(value)) compacted_ = std::max(compacted_, mark->revision.main);
    }
    if (bucket != Bucket::kKey) return;
    const auto row = mvcc::decode_row_key(key);
    if (!row) return;
    const std::int64_t main = row->revision.main;
    if (first_ == 0) first_ = main;
    if (main > last_ + 1) main_ = main;
    last_ = main;
    last_key_.assign(key);
  }

  // Whether a row is missing above the last compaction. main_ is the greatest revision whose predecessor has no row.
  bool has_gap() const { return main_ > compacted_ + 1 && main_ > 0; }
  Problem gap() const { return {kKeyBucket, "lacks a row below revision " + std::to_string(main_) + " that no compaction can have removed"}; }
  base::Bytes behind_compaction() const { return base::Bytes(mvcc::RowKeyBytes({compacted_ + 1, 0}, false).view()); }

  // Whether a row outside of the trees is newer than all rows of the tree, and cannot have been removed by a
  // compaction.
  bool is_beyond(base::BytesView key, base::BytesView value) const {
    const auto row = mvcc::decode_row_key(key);
    return row && key > last_key_ && (row->revision.main > compacted_ || (row->revision.main == compacted_ && !row->tombstone)) &&
           guess_bucket(key, value) == Bucket::kKey;
  }
  void found_beyond(base::BytesView key) {
    const std::int64_t main = mvcc::decode_row_key(key)->revision.main;
    beyond_first_ = beyond_first_ == 0 ? main : std::min(beyond_first_, main);
    beyond_last_ = std::max(beyond_last_, main);
  }
  bool has_beyond() const { return beyond_first_ != 0; }
  Problem beyond() const {
    return {kKeyBucket, "ends with revision " + std::to_string(last_) + ", but pages outside of its tree have revisions " + std::to_string(beyond_first_) + " to " +
                              std::to_string(beyond_last_) + ": its root was replaced, or a commit was cut off"};
  }
  base::Bytes behind_last() const { return last_key_ + '\0'; }
  // Whether a compaction may have removed rows after the last one of the tree.
  bool ends_compacted() const { return last_ < compacted_; }
  // Whether the tree has lost its beginning: it has no row that the compaction left, and lacks rows that came later.
  bool lost_its_beginning() const { return (has_gap() && first_ > compacted_ + 1) || (first_ == 0 && has_beyond()); }

 private:
  // The first change of a store has revision 2.
  std::int64_t first_ = 0, last_ = 1, compacted_ = 1, main_ = 0, beyond_first_ = 0, beyond_last_ = 0;
  base::Bytes last_key_;
};

}  // namespace

base::Result<SalvageOutcome> salvage_bolt(base::Env& env, const std::string& file, const SavedRowVisitor& visit) {
  const base::Bytes key_bucket(backend::bucket_name(Bucket::kKey));
  // `damaged` has the ranges that the walk over the pages reports. `lost` also has those that follow from the rows.
  LostRanges lost, damaged;
  History history;
  std::optional<Problem> gone;
  ETCDPP_ASSIGN(const auto report, bolt::salvage(
      env, file,
      [&](const bolt::SalvagedRow& row) -> base::Result<> {
        const auto bucket = row.bucket.empty() ? guess_bucket(row.key, row.value) : backend::bucket_named(row.bucket);
        if (!bucket) return {};
        SavedRow saved{.bucket = *bucket, .key = row.key, .value = row.value, .in_tree = row.in_tree, .page = row.page};
        if (row.in_tree) {
          history.look_at(*bucket, row.key, row.value);
          return visit(saved);
        }
        saved.in_damaged_range = row.stray || damaged.covers(backend::bucket_name(*bucket), row.key);
        saved.lost = saved.in_damaged_range || lost.covers(backend::bucket_name(*bucket), row.key);
        if (!saved.lost && *bucket == Bucket::kKey && history.is_beyond(row.key, row.value)) {
          history.found_beyond(row.key);
          saved.lost = true;
        }
        const bool is_evidence = *bucket == Bucket::kKey && !lost.empty();
        return saved.lost || is_evidence ? visit(saved) : base::Result<>();
      },
      [&](const bolt::SalvageReport& so_far) -> base::Result<bool> {
        for (const bolt::LostRange& range : so_far.lost) {
          lost.add(range.bucket, range.first, range.end);
          if (!range.first.empty() || range.end) damaged.add(range.bucket, range.first, range.end);
        }
        // A valid page in the place of another one is noticed only by this gap. It also hides the rows after it.
        if (history.has_gap()) lost.add(key_bucket, history.behind_compaction(), std::nullopt);
        // If the root was replaced in this way, there is no gap. Nothing distinguishes the lost rows that the
        // compaction had kept from those that it had removed. So the first question is whether any rows are lost.
        if (history.ends_compacted()) {
          const auto looked = bolt::salvage(
              env, file,
              [&](const bolt::SalvagedRow& row) -> base::Result<> {
                if (!row.in_tree && history.is_beyond(row.key, row.value)) history.found_beyond(row.key);
                return {};
              },
              [](const bolt::SalvageReport&) -> base::Result<bool> { return true; });
          ETCDPP_TRY(looked);
          if (history.has_beyond()) lost.add(key_bucket, history.behind_last(), std::nullopt);
        }
        if (const auto reader = bolt::Reader::open(env, file); reader && so_far.lost_count == 0) {
          if (auto compared = rows_gone_since_earlier_commit(**reader)) gone = std::move(*compared);
        }
        if (gone || history.lost_its_beginning()) lost.add(key_bucket, {}, std::nullopt);
        return true;
      }));
  SalvageOutcome outcome;
  if (gone) outcome.losses.push_back(*gone);
  if (history.has_gap()) outcome.losses.push_back(history.gap());
  if (history.has_beyond()) outcome.losses.push_back(history.beyond());
  outcome.loss_count = outcome.losses.size();
  for (const auto& range : report.lost) {
    outcome.losses.push_back(as_problem(range.why));
    outcome.losses.back().what += range.bucket.empty() ? " (all buckets)" : " (bucket " + base::printable(range.bucket) + ")";
  }
  for (const auto& stray : report.strays) outcome.losses.push_back(as_problem(stray));
  outcome.loss_count += report.lost_count + report.stray_count;
  return outcome;
}

}  // namespace etcdpp::inspect::database
