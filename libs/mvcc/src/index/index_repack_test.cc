#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/mvcc/tree_index.h>

namespace etcdpp::mvcc {
namespace {

/// An index that is repacked, beside one with the same changes that is not.
class RepackedIndex {
 public:
  RepackedIndex(std::size_t keys, std::size_t key_bytes) {
    keys_.reserve(keys);
    for (std::size_t i = 0; i < keys; ++i) keys_.push_back(std::to_string(1'000'000 + i) + std::string(key_bytes, 'k'));
  }

  std::int64_t revision() const { return revision_; }
  void change(std::size_t key, bool deletes) {
    ++revision_;
    for (TreeIndex* index : {&repacked_, &plain_}) {
      if (deletes)
        index->tombstone(keys_[key], {revision_, 0}, 1);
      else
        index->put(keys_[key], {revision_, 0}, 1);
    }
  }
  void compact(std::int64_t to) {
    for (TreeIndex* index : {&repacked_, &plain_})
      for (base::Bytes resume; !index->compact(to, resume, 500);) index->reclaim(index->publish().garbage);
  }
  /// Does one slice, which a reader of the root before it must not notice.
  bool repack(std::size_t budget, std::size_t read_key) {
    TreeIndex::Published before = repacked_.publish();
    repacked_.reclaim(std::move(before.garbage));
    const bool more = repacked_.repack(budget);
    REQUIRE((before.root.generations(keys_[read_key]) == plain_.current().generations(keys_[read_key])));
    return more;
  }
  void check_against_restart() {
    while (repack(500, 0)) {
    }
    TreeIndex restarted;
    std::size_t wrong = 0;
    for (const std::string& key : keys_) {
      wrong += repacked_.current().generations(key) == plain_.current().generations(key) ? 0 : 1;
      for (const RowKey& row : plain_.current().revisions(key, 0)) restarted.put(key, row.revision, 1);
    }
    CHECK(wrong == 0);
    CHECK(repacked_.current().count(KeyRange::all(), revision_) == plain_.current().count(KeyRange::all(), revision_));
    CHECK(repacked_.memory_bytes() <= 2 * restarted.memory_bytes() + (6 << 20));
  }

 private:
  std::vector<std::string> keys_;
  TreeIndex repacked_, plain_;
  std::int64_t revision_ = 1;
};

TEST_CASE("index memory: compacting a long history in steps returns it") {
  constexpr std::int64_t kKeyCount = 1'500, kRounds = 120;
  RepackedIndex index(kKeyCount, 5);
  for (std::int64_t i = 0; i < kKeyCount * kRounds; ++i) index.change(i % kKeyCount, false);
  for (std::int64_t round = 1; round <= kRounds; ++round) index.compact(1 + round * kKeyCount);
  index.check_against_restart();
}

TEST_CASE("index memory: descending keys share their leaves") {
  RepackedIndex index(30'000, 5);
  for (std::size_t i = 0; i < 64; ++i) index.change(i, false);
  for (std::size_t i = 29'999; i >= 64; --i) index.change(i, false);
  index.check_against_restart();
}

TEST_CASE("index memory: it follows the live data after any order of writes, deletions and compactions") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    constexpr std::size_t kKeyCount = 20'000;
    RepackedIndex index(kKeyCount, 500 + random.below(1'400));
    std::int64_t compacted = 1;
    for (int round = 0; round < 2; ++round) {
      for (std::size_t i = 0; i < 2 * kKeyCount; ++i) index.change(random.below(i % 4 == 0 ? 200 : kKeyCount), false);
      // The survivors are spread over all slabs.
      const std::uint64_t survives_one_in = 2 + random.below(20);
      for (std::size_t i = 0; i < kKeyCount; ++i)
        if (!random.one_in(survives_one_in)) index.change(i, true);
      for (const std::int64_t last = index.revision(); compacted < last;) {
        compacted = std::min(last, compacted + 1 + static_cast<std::int64_t>(random.below(kKeyCount)));
        index.compact(compacted);
        for (std::uint64_t slices = random.below(60); slices > 0; --slices) {
          index.repack(random.below(300), random.below(kKeyCount));
          index.change(random.below(kKeyCount), random.one_in(3));
        }
      }
      index.check_against_restart();
    }
  }
}

}  // namespace
}  // namespace etcdpp::mvcc
