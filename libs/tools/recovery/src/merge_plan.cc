#include "merge_plan.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <unordered_map>

#include <etcdpp/backend/salvage.h>
#include <etcdpp/mvcc/compaction.h>

namespace etcdpp::recovery {

namespace {

using backend::Bucket;

mvcc::RowKeyBytes position_after(std::int64_t main) {
  return {mvcc::behind(std::min(main, mvcc::kLastRevision)), false};
}

std::int64_t compaction_mark(const SmallRows& rows, base::BytesView name) {
  const auto row = rows.find({Bucket::kMeta, base::Bytes(name)});
  return row == rows.end() ? 0 : mvcc::decode_row_key(row->second).value_or(mvcc::RowKey{}).revision.main;
}

std::int64_t compact_revision_of(const SmallRows& rows) {
  return std::max(compaction_mark(rows, mvcc::kScheduledCompactRevKey),
                  compaction_mark(rows, mvcc::kFinishedCompactRevKey));
}

/// Without checksums, another value alone is taken for corruption, and not for another history.
bool copies_contradict(const SalvagedCopy& a, const SalvagedCopy& b) {
  return std::ranges::any_of(a.changes, [&](const SalvagedCopy::Change& mine) {
    const SalvagedCopy::Change* other = b.find(mine.at.revision);
    if (other == nullptr || other->crc == mine.crc) return false;
    return (a.has_checksums && b.has_checksums) ||
           (other->key != mine.key && a.is_certain(mine) && b.is_certain(*other));
  });
}

class MergePlanner {
 public:
  MergePlanner(const SalvagedCopy& target, const std::vector<SalvagedCopy>& copies) : target_(target) {
    add_source(target);
    for (const SalvagedCopy& copy : copies) {
      if (&copy == &target) continue;
      if (copies_contradict(target, copy)) {
        plan_.contradicting.push_back(&copy);
      } else {
        add_source(copy);
      }
    }
  }

  MergePlan plan() && {
    merge_small_rows();
    find_compact_revision();
    find_key_gaps();
    compact(all_changes());
    close_restored_gaps();
    find_missing_revisions();
    for (const Row& row : plan_.changes)
      if (row.copy != &target_) ++plan_.supplied[row.copy->path];
    return std::move(plan_);
  }

 private:
  using Change = SalvagedCopy::Change;
  using Row = MergePlan::Row;

  struct Source {
    const SalvagedCopy* copy = nullptr;
    /// How its applied index compares with the target's. Both are true if one of the two is unknown.
    bool behind = false, ahead = false;
    /// It has begun, and finished, to compact at least this far.
    std::int64_t compacted = 0, finished = 0;
    /// Where it may lack a row that the target had.
    RowRanges blind{};
  };

  void add_source(const SalvagedCopy& copy) {
    const auto index = copy.index(), wanted = target_.index();
    const bool unknown = &copy != &target_ && (!index || !wanted);
    sources_.push_back({.copy = &copy,
                        .behind = unknown || index < wanted,
                        .ahead = unknown || index > wanted,
                        .compacted = compact_revision_of(copy.small),
                        .finished = compaction_mark(copy.small, mvcc::kFinishedCompactRevKey),
                        .blind = copy.key_damage.gaps});
    plan_.may_hide_damage |= copy.may_hide_damage;
  }

  void merge_small_rows() {
    plan_.small_gaps = target_.small_damage.gaps;
    SmallRows from_old_pages = target_.small;
    for (const Source& source : sources_) {
      if (source.behind || source.ahead) continue;
      const SalvagedCopy& copy = *source.copy;
      plan_.small_gaps.intersect(copy.small_damage.gaps);
      const auto is_certain = [&](const auto& row) { return copy.is_certain(row.first.first, row.first.second); };
      std::erase_if(from_old_pages, is_certain);
      for (const auto& row : copy.small)
        if (is_certain(row) && plan_.small.insert(row).second && &copy != &target_) ++plan_.supplied[copy.path];
    }
    plan_.small.merge(from_old_pages);
  }

  void find_compact_revision() {
    compacted_ = compact_revision_of(plan_.small);
    mark_is_lost_ = plan_.small_gaps.contains(backend::place_in_tree(Bucket::kMeta, mvcc::kScheduledCompactRevKey).key);
    if (!mark_is_lost_) return;
    // The newest compaction that the target can have seen counts, so that no deleted key comes back.
    const std::int64_t reached = target_.changes.empty() ? 0 : target_.changes.back().at.revision.main;
    for (const Source& source : sources_)
      if (!source.ahead || source.compacted <= reached) compacted_ = std::max(compacted_, source.compacted);
    if (compacted_ > 0)
      plan_.small[{Bucket::kMeta, base::Bytes(mvcc::kScheduledCompactRevKey)}] =
          mvcc::RowKeyBytes({compacted_, 0}, false).view();
  }

  /// Also finds the last revision. A later row would be written a second time when the log is applied.
  void find_key_gaps() {
    plan_.key_gaps = target_.key_damage.gaps;
    for (Source& source : sources_) {
      const auto& changes = source.copy->changes;
      if (source.behind) source.blind.add(position_after(changes.empty() ? 0 : changes.back().at.revision.main));
      if (!source.ahead) plan_.key_gaps.intersect(source.blind);
    }
    last_revision_ = target_.located.empty() ? compacted_ : std::max(compacted_, target_.located.rbegin()->main);
    for (const Source& source : sources_)
      for (const Change& change : source.copy->changes)
        if (!source.ahead && (source.copy->is_certain(change) || plan_.key_gaps.contains(change.position())))
          last_revision_ = std::max(last_revision_, change.at.revision.main);
    for (Source& source : sources_) {
      if (!source.ahead) continue;
      const auto& changes = source.copy->changes;
      if (!changes.empty() && changes.back().at.revision.main > last_revision_)
        source.blind.add(position_after(last_revision_));
      if (source.compacted > compacted_) source.blind.add({}, position_after(source.compacted));
      if (!source.copy->is_certain(Bucket::kMeta, mvcc::kScheduledCompactRevKey)) source.blind.add({});
      plan_.key_gaps.intersect(source.blind);
    }
  }

  /// The most trustworthy copy of each revision that any source has.
  std::vector<Row> all_changes() const {
    std::vector<Row> all;
    for (const Source& source : sources_)
      for (const Change& change : source.copy->changes)
        if (change.at.revision.main <= last_revision_) all.push_back({source.copy, &change});
    const auto revision = [](const Row& row) { return row.change->at.revision; };
    std::ranges::stable_sort(all, {}, revision);
    std::vector<Row> best;
    for (auto first = all.begin(); first != all.end();) {
      const auto end =
          std::find_if(first, all.end(), [&](const Row& row) { return revision(row) != revision(*first); });
      const auto trust = [&](const Row& row) {
        const auto votes =
            std::count_if(first, end, [&](const Row& other) { return other.change->crc == row.change->crc; });
        return std::tuple(row.copy->has_checksums, votes, row.copy->is_certain(*row.change));
      };
      best.push_back(*std::ranges::max_element(first, end, {}, trust));
      first = end;
    }
    return best;
  }

  /// Keeps the changes that the compaction keeps (docs/formats/key_space.md).
  void compact(const std::vector<Row>& rows) {
    std::unordered_map<base::BytesView, const Change*> later;
    for (const Row& row : rows | std::views::reverse) {
      const Change* next = std::exchange(later[row.change->key], row.change);
      // An unknown compaction has removed it.
      if (mark_is_lost_ && target_.is_certain(*row.change) && target_.find(row.change->at.revision) == nullptr)
        continue;
      if (row.change->at.revision.main >= compacted_ || keep_old_change(row, next)) plan_.changes.push_back(row);
    }
    std::ranges::reverse(plan_.changes);
  }

  /// Decides about a change below the compact revision. `next` is the next known change of its key, or null.
  bool keep_old_change(const Row& row, const Change* next) {
    const Change& change = *row.change;
    if (change.at.tombstone || (next != nullptr && next->at.revision.main <= compacted_)) return false;
    if (next != nullptr && next->create_revision == change.create_revision && next->version == change.version + 1)
      return true;
    const mvcc::RowKeyBytes position = change.position();
    bool removed = false, seen_after_compaction = false;
    std::vector<const Source*> holders;
    for (const Source& source : sources_) {
      const Change* found = source.copy->find(change.at.revision);
      if ((found != nullptr && source.copy->is_certain(*found)) || source.copy->located.contains(change.at.revision)) {
        if (source.finished >= compacted_) return true;
        holders.push_back(&source);
      } else if (found == nullptr) {
        removed |= !source.blind.contains(position);
        continue;
      }
      seen_after_compaction |= source.compacted >= compacted_;
    }
    if (!hidden_from(holders).overlaps(position, position_after(compacted_))) return true;
    if (removed) return false;
    (seen_after_compaction ? plan_.unproven : plan_.left_out).push_back(row);
    return seen_after_compaction;
  }

  /// Where a later change of a key can hide from sources that have an earlier one. A compaction deletes the oldest rows
  /// first, so it has not deleted the later one; and if it had finished, it would have deleted the earlier one.
  const RowRanges& hidden_from(const std::vector<const Source*>& holders) {
    const auto [known, is_new] = hidden_.try_emplace(holders);
    if (!is_new) return known->second;
    std::int64_t finished = 0;
    for (const Source* holder : holders) finished = std::max(finished, holder->finished);
    known->second.add(position_after(finished));
    for (const Source* holder : holders) known->second.intersect(holder->blind);
    return known->second;
  }

  /// A gap of one row is closed by that row, wherever it comes from.
  void close_restored_gaps() {
    for (const auto& [first, end] : std::exchange(plan_.key_gaps, RowRanges()))
      if (end != first + '\0' || !plan_.has_change(first)) plan_.key_gaps.add(first, end);
  }

  /// Every revision above the compaction has rows. This finds losses that no page shows.
  void find_missing_revisions() {
    mvcc::Revision last{std::max<std::int64_t>(compacted_, 1), 0};
    for (const Row& row : plan_.changes) {
      const mvcc::Revision at = row.change->at.revision;
      if (at.main <= compacted_) continue;
      const bool follows = at.sub == 0 ? at.main - 1 <= last.main : last == mvcc::Revision{at.main, at.sub - 1};
      const mvcc::RowKeyBytes first(last, true), end = row.change->position();
      if (!follows && !plan_.key_gaps.overlaps(first, end)) plan_.key_gaps.add(first, end);
      last = at;
    }
  }

  const SalvagedCopy& target_;
  /// The target comes first.
  std::vector<Source> sources_;
  std::int64_t compacted_ = 0, last_revision_ = 0;
  /// The true compact revision may be above `compacted_`.
  bool mark_is_lost_ = false;
  std::map<std::vector<const Source*>, RowRanges> hidden_;
  MergePlan plan_;
};

}  // namespace

bool MergePlan::has_change(const base::Bytes& position) const {
  const auto position_of = [](const Row& row) { return base::Bytes(row.change->position().view()); };
  return std::ranges::binary_search(changes, position, {}, position_of);
}

MergePlan plan_merge(const SalvagedCopy& target, const std::vector<SalvagedCopy>& copies) {
  return MergePlanner(target, copies).plan();
}

}  // namespace etcdpp::recovery
