#include "merge_plan.h"

#include <etcdpp/base/random.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {
namespace {

using Changes = std::vector<SalvagedCopy::Change>;

/// One change at each revision from 2 to 61.
Changes random_changes(base::Random& random) {
  Changes all;
  std::map<std::string, SalvagedCopy::Change> newest;
  for (std::int64_t revision = 2; revision < 62; ++revision) {
    const std::string key = std::to_string(random.below(20));
    SalvagedCopy::Change& last = newest[key];
    if (last.version > 0 && random.one_in(2)) {
      last = {{{revision, 0}, true}, key};
    } else {
      last = {{{revision, 0}, false}, key, last.version > 0 ? last.create_revision : revision, last.version + 1};
    }
    all.push_back(last);
  }
  return all;
}

/// The applied index equals the revision. At revision 30, the history is compacted to 20, and at 50 to 40.
std::int64_t compaction_at(std::int64_t index) {
  return index < 30 ? 0 : (index - 10) / 20 * 20;
}

/// The last compaction has come as far as revision `progress`.
SalvagedCopy copy_at(const Changes& history, std::int64_t index, std::int64_t progress = 99) {
  const std::int64_t scheduled = compaction_at(index);
  const std::int64_t finished = progress >= scheduled ? scheduled : scheduled - 20;
  SalvagedCopy copy;
  for (const auto& change : history) {
    const std::int64_t main = change.at.revision.main, compacted = main < progress ? scheduled : finished;
    const bool replaced = std::ranges::any_of(history, [&](const auto& other) {
      return other.key == change.key && other.at.revision.main > main && other.at.revision.main <= compacted;
    });
    if (main <= index && !replaced && !(change.at.tombstone && main < compacted)) copy.changes.push_back(change);
  }
  copy.small[{Bucket::kMeta, "consistent_index"}] = big_endian(static_cast<std::uint64_t>(index));
  copy.small[{Bucket::kMeta, "scheduledCompactRev"}] = mvcc::RowKeyBytes({scheduled, 0}, false).view();
  copy.small[{Bucket::kMeta, "finishedCompactRev"}] = mvcc::RowKeyBytes({finished, 0}, false).view();
  return copy;
}

void lose_revisions(SalvagedCopy& copy, std::int64_t first, std::int64_t end) {
  copy.key_damage.gaps.add(mvcc::RowKeyBytes({first, 0}, false), mvcc::RowKeyBytes({end, 0}, false));
  std::erase_if(copy.changes, [&](const auto& change) { return !copy.is_certain(change); });
}

std::set<std::int64_t> revisions_in(const std::vector<MergePlan::Row>& rows) {
  std::set<std::int64_t> all;
  for (const auto& row : rows) all.insert(row.change->at.revision.main);
  return all;
}

TEST_CASE("merge plan: with any lag, compaction and damage, each row is right or is named") {
  int complete = 0, doubtful = 0;
  for (std::uint64_t seed = 1; seed <= 5'000; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    const auto below = [&](std::uint64_t limit) { return static_cast<std::int64_t>(random.below(limit)); };
    const Changes history = random_changes(random);
    const std::int64_t index = 20 + below(42);
    std::vector<SalvagedCopy> copies;
    for (int i = 0; i < 3; ++i) {
      const std::int64_t applied = i == 0 || random.one_in(3) ? index : 20 + below(42);
      copies.push_back(copy_at(history, applied, below(80)));
      for (int k = 0; k < 2; ++k) {
        const std::int64_t first = below(60);
        lose_revisions(copies.back(), first, first + 1 + below(12));
      }
    }
    const MergePlan plan = plan_merge(copies[0], copies);
    const SalvagedCopy truth = copy_at(history, index);
    const auto taken = revisions_in(plan.changes), unproven = revisions_in(plan.unproven),
               left_out = revisions_in(plan.left_out);
    for (const std::int64_t revision : taken)
      REQUIRE((truth.find({revision, 0}) != nullptr || unproven.contains(revision)));
    for (const auto& change : truth.changes) {
      if (taken.contains(change.at.revision.main)) continue;
      REQUIRE((plan.key_gaps.contains(change.position()) || left_out.contains(change.at.revision.main)));
      for (const SalvagedCopy& copy : copies)
        REQUIRE((copy.index() != truth.index() || copy.find(change.at.revision) == nullptr));
    }
    complete += plan.complete();
    doubtful += !unproven.empty() || !left_out.empty();
  }
  CHECK(complete > 1'000);
  CHECK(doubtful > 50);
}

TEST_CASE("merge plan: a copy with another change at the same revision supplies nothing") {
  base::Random random(1);
  std::vector<SalvagedCopy> copies(2, copy_at(random_changes(random), 25));
  lose_revisions(copies[0], 5, 6);
  CHECK(plan_merge(copies[0], copies).complete());
  copies[1].changes.back().crc = 1;
  const MergePlan plan = plan_merge(copies[0], copies);
  CHECK(plan.supplied.empty());
  CHECK(plan.contradicting.size() == 1);
  CHECK_FALSE(plan.complete());
}

TEST_CASE("merge plan: if the compact revision is lost, a lagging copy brings no compacted row back") {
  base::Random random(1);
  const Changes history = random_changes(random);
  std::vector<SalvagedCopy> copies{copy_at(history, 55), copy_at(history, 25)};
  copies[0].small.clear();
  copies[0].small_damage.gaps.add({});
  const MergePlan plan = plan_merge(copies[0], copies);
  CHECK(plan.supplied.empty());
  CHECK(plan.changes.size() == copies[0].changes.size());
}

TEST_CASE("merge plan: users come only from the same applied index, and replace those of old pages") {
  for (const std::int64_t index : {9, 10, 11}) {
    std::vector<SalvagedCopy> copies{copy_at({}, 10), copy_at({}, index)};
    copies[0].small_damage.gaps = positions_of(Bucket::kAuthUsers);
    copies[0].small[{Bucket::kAuthUsers, "ann"}] = copies[0].small[{Bucket::kAuthUsers, "deleted"}] = "old";
    copies[1].small[{Bucket::kAuthUsers, "ann"}] = "new";
    const MergePlan plan = plan_merge(copies[0], copies);
    CHECK(plan.complete() == (index == 10));
    CHECK((plan.small == copies[index == 10 ? 1 : 0].small));
  }
}

}  // namespace
}  // namespace etcdpp::recovery
