// Tests databases in which every page is valid, but the tree of bucket `key` is lost, because its root was replaced or
// emptied. Salvage must not bring back what a compaction has removed.

#include <algorithm>
#include <cstring>
#include <set>

#include <etcdpp/inspect/database/files.h>
#include <etcdpp/inspect/database/lost_commit.h>
#include <etcdpp/mvcc/compaction.h>
#include <support/database_testing.h>

#include "compaction_evidence.h"
#include "compaction_testing.h"

namespace etcdpp::inspect::database {

namespace {

constexpr std::size_t kPage = 4096;

std::uint64_t number_at(const std::string& bytes, std::size_t at) { return base::get_le64(bytes.data() + at); }
void put_number(std::string& bytes, std::size_t at, std::uint64_t value) { base::put_le64(bytes.data() + at, value); }

// The keys as `ls` shows them, without the hashes of their values.
std::set<std::string> keys_of(const std::string& path) {
  std::set<std::string> keys;
  for (const auto& line : run(ls_command, at(path)).lines()) keys.insert(data_of(line, "key") + " " + line["mod_revision"].dump());
  return keys;
}

struct Rescued {
  std::set<std::string> keys;
  std::uint64_t without_proof = 0;
  Exit exit = Exit::kFine;
  std::set<std::string> unproven{};
};
Rescued rescue(const Folder& folder, const std::string& bytes) {
  spill_bytes(folder / "damaged", bytes);
  Options options = at(folder / "damaged");
  options.other = folder / "rescued";
  const Answer answer = run(salvage_command, options);
  REQUIRE(answer.exit.has_value());
  Rescued rescued{keys_of(options.other), answer.lines().back()["without_proof"], answer.code()};
  for (const auto& line : answer.lines()) {
    if (line.contains("unproven_key")) rescued.unproven.insert(data_of(line, "unproven_key") + " " + line["revision"].dump());
  }
  std::filesystem::remove(options.other);
  return rescued;
}
Exit verdict(const Folder& folder, const std::string& bytes) {
  spill_bytes(folder / "damaged", bytes);
  return run(verify_command, at(folder / "damaged")).code();
}

/// A database with 700 changes of 150 keys in many commits, and a compaction at 600. Some of the keys are deleted.
class CompactedMember {
 public:
  static constexpr std::int64_t kCompacted = 600;
  CompactedMember() {
    base::Random random(7);
    struct Life {
      std::int64_t created, version, modified;
    };
    std::map<std::string, Life> alive;
    for (std::int64_t main = 2; main <= 700; ++main) {
      const std::string key = "key" + std::to_string(random.below(150));
      if (alive.contains(key) && random.one_in(4)) {
        member.tombstone(main, key);
        alive.erase(key);
      } else {
        Life& life = alive.try_emplace(key, Life{main, 0, 0}).first->second;
        life.modified = main;
        member.put(main, key, life.created, ++life.version, std::string(40 + random.below(300), 'v'));
      }
      member.backend->buffer().set_applied(static_cast<std::uint64_t>(main), 2);
      if (main == kCompacted) {
        std::set<std::int64_t> kept;
        for (const auto& [name, life] : alive) kept.insert(life.modified);
        compact(member, kCompacted, std::move(kept));
      }
      if (main % 20 == 0) member.commit();
    }
  }
  Member member;
};

// The position of the record of tree `key` in the main tree, starting from one of the two meta pages in etcdpp's
// format. The record has 48 bytes; the last ones are the number of entries and the root.
std::size_t own_tree_record(const std::string& bytes, std::size_t meta) {
  const std::size_t main_root = number_at(bytes, meta * kPage + 128) * kPage;
  const std::size_t name = bytes.find(std::string("\x03\0key", 5), main_root);
  REQUIRE(name < main_root + kPage);
  return name + 5;
}

void empty_own_tree(std::string& bytes, std::size_t meta) {
  const std::size_t record = own_tree_record(bytes, meta);
  std::memset(bytes.data() + record + 6, 0, 34);  // depth, pages, rows
  put_number(bytes, record + 40, ~std::uint64_t{0});
}

// Adds a commit to the end of the file, in which the list of buckets leads bucket `key` to the page `root`, or to an
// empty page.
std::string with_another_root(std::string bytes, std::size_t root) {
  const std::size_t newest = number_at(bytes, 16 + 48) > number_at(bytes, kPage + 16 + 48) ? 0 : kPage;
  const std::size_t pages = bytes.size() / kPage;
  const std::string list = bytes.substr(number_at(bytes, newest + 16 + 16) * kPage, kPage);
  bytes += list + std::string(kPage, '\0');
  put_number(bytes, pages * kPage, pages);
  put_number(bytes, (pages + 1) * kPage, pages + 1);
  bytes[(pages + 1) * kPage + 8] = 2;  // a leaf without elements
  for (std::size_t i = 0; i < (number_at(list, 8) >> 16 & 0xffff); ++i) {
    const std::size_t element = pages * kPage + 16 + 16 * i, key = element + (number_at(bytes, element) >> 32);
    if ((number_at(bytes, element + 8) & 0xffffffff) == 3 && bytes.compare(key, 3, "key") == 0) put_number(bytes, key + 3, root == 0 ? pages + 1 : root);
  }
  std::string meta = bytes.substr(newest + 16, 64);
  put_number(meta, 16, pages);      // the list of buckets
  put_number(meta, 40, pages + 2);  // pages in use
  put_number(meta, 48, number_at(meta, 48) + 1);
  std::uint64_t sum = 0xcbf29ce484222325;
  for (std::size_t i = 0; i < 56; ++i) sum = (sum ^ static_cast<unsigned char>(meta[i])) * 0x100000001b3;
  put_number(meta, 56, sum);
  return bytes.replace((newest == 0 ? kPage : 0) + 16, 64, meta);
}

}  // namespace

TEST_CASE("lost tree: of ours, emptied or led to another page, every key comes back and no deleted one") {
  CompactedMember compacted;
  const std::string sound = slurp(compacted.member.file());
  const std::set<std::string> all = keys_of(compacted.member.file());
  REQUIRE(all.size() > 60);
  const Folder folder;
  CHECK(verdict(folder, sound) == Exit::kFine);

  const std::size_t newest = number_at(sound, 144) > number_at(sound, kPage + 144) ? 0 : 1;
  for (const bool emptied : {true, false}) {
    CAPTURE(emptied);
    std::string bytes = sound;
    if (emptied) {
      empty_own_tree(bytes, newest);
    } else {
      // The last page that the tree may have had. It is a leaf of an older commit or of another tree.
      put_number(bytes, own_tree_record(bytes, newest) + 40, number_at(bytes, newest * kPage + 136));
    }
    CHECK(verdict(folder, bytes) == Exit::kDamage);
    Rescued rescued = rescue(folder, bytes);
    CHECK(rescued.exit == Exit::kDamage);
    CHECK(rescued.keys == all);
    CHECK(rescued.without_proof == 0);

    // The previous commit is lost too, so that only old pages remain as evidence.
    empty_own_tree(bytes, 1 - newest);
    rescued = rescue(folder, bytes);
    CHECK(std::includes(rescued.keys.begin(), rescued.keys.end(), all.begin(), all.end()));
    CHECK(rescued.without_proof > 0);
    const std::size_t extra = rescued.keys.size() - all.size();
    MESSAGE(extra, " of ", rescued.keys.size(), " keys are back without having been there, all of them marked as unproven");
    CHECK(extra <= rescued.without_proof);
    CHECK(extra <= all.size() / 10);
  }
}

TEST_CASE("lost tree: of bbolt, a newer list of buckets leads to an empty page or to a leaf of the old tree") {
  CompactedMember compacted;
  const Folder folder;
  Options options = at(compacted.member.folder.path());
  options.bbolt = folder / "bolt";
  REQUIRE(run(export_command, options).code() == Exit::kFine);
  const std::string sound = slurp(options.bbolt);
  const std::set<std::string> all = keys_of(options.bbolt);
  CHECK(all == keys_of(compacted.member.file()));
  CHECK(verdict(folder, sound) == Exit::kFine);

  std::size_t leaves = 0;
  for (std::size_t page = 0; page < sound.size() / kPage; ++page) {
    const std::size_t begin = page * kPage;
    const bool key_rows = page >= 2 && number_at(sound, begin) == page && (number_at(sound, begin + 8) & 0xffff) == 2 && (number_at(sound, begin + 24) & 0xffffffff) == 17;
    if (page != 0 && !key_rows) continue;
    CAPTURE(page);
    ++leaves;
    const std::string bytes = with_another_root(sound, page);
    CHECK(verdict(folder, bytes) == Exit::kDamage);
    const Rescued rescued = rescue(folder, bytes);
    CHECK(rescued.exit == Exit::kDamage);
    CHECK(rescued.keys == all);
    CHECK(rescued.without_proof == 0);
  }
  CHECK(leaves > 5);
}

TEST_CASE("lost tree: a real etcd's database whose key tree is lost after a compaction gives back every key") {
  std::set<std::string> all;
  std::ifstream listed(test::sample_path("lost-root/keys.txt"));
  for (std::string line; std::getline(listed, line);) all.insert(line);
  REQUIRE(all.size() > 250);
  const Folder folder;
  test::unpack_sample(folder.path(), "lost-root/db.tar.gz");
  std::string bytes = slurp(folder / "db");
  CHECK(verdict(folder, bytes) == Exit::kDamage);
  Rescued rescued = rescue(folder, bytes);
  CHECK(rescued.keys == all);
  CHECK(rescued.without_proof == 0);

  // Another commit empties the remaining part of the tree.
  const std::string emptied = with_another_root(bytes, 0);
  CHECK(verdict(folder, emptied) == Exit::kDamage);
  CHECK(rescue(folder, emptied).keys == all);

  // No earlier list of buckets is left, so that only old leaves decide.
  const std::size_t newest_list = test::sample_number("lost-root", "bucket_list_page");
  for (std::size_t page = 0; page < bytes.size() / kPage; ++page) {
    const bool is_list = bytes.substr(page * kPage, kPage).contains("members_removed");
    if (is_list && page != newest_list) std::memset(bytes.data() + page * kPage, 0, kPage);
  }
  rescued = rescue(folder, bytes);
  CHECK(std::ranges::includes(rescued.keys, all));
  CHECK(rescued.without_proof > 0);
  // No leaf spans the revisions before the oldest row. Only there may a deleted key return, and it must be reported.
  const auto revision_of = [](const std::string& key) { return std::stoll(key.substr(key.find(' '))); };
  const auto oldest = revision_of(std::ranges::min(all, {}, revision_of));
  for (const std::string& key : rescued.keys) {
    if (all.contains(key)) continue;
    CAPTURE(key);
    CHECK(revision_of(key) < oldest);
    CHECK(rescued.unproven.contains(key));
  }
}

TEST_CASE("lost commit: of ours, only the meta page is kept, and the commit before it comes back whole") {
  Member member;
  const Folder folder;
  std::string before;
  std::set<std::string> keys_before;
  for (std::int64_t main = 2; main < 26; ++main) {
    CAPTURE(main);
    member.put(main, "key" + std::to_string(main), main, 1, std::string(main > 14 ? 700 : 5, 'v'));
    member.backend->buffer().set_applied(static_cast<std::uint64_t>(main), 2);
    member.commit();
    std::string after = slurp(member.file());
    after.resize(200 * kPage);
    CHECK_FALSE(find_lost_commit(base::posix_env(), member.file()));
    if (!before.empty()) {
      const std::string lost = after.substr(0, 2 * kPage) + before.substr(2 * kPage);
      CHECK(verdict(folder, lost) == Exit::kDamage);
      const Rescued rescued = rescue(folder, lost);
      CHECK(rescued.exit == Exit::kDamage);
      CHECK(rescued.keys == keys_before);
    }
    before = std::move(after);
    keys_before = keys_of(member.file());
  }
}

TEST_CASE("lost commit: of bbolt, the newer meta page leads to the valid trees of an old commit") {
  Member member;
  for (std::int64_t main = 2; main <= 200; ++main) member.put(main, "key" + std::to_string(main), main, 1, std::string(200, 'v'));
  member.backend->buffer().set_applied(200, 2);
  member.commit();
  const Folder folder;
  Options options = at(member.folder.path());
  options.bbolt = folder / "bolt";
  REQUIRE(run(export_command, options).code() == Exit::kFine);
  const std::string sound = slurp(options.bbolt);
  const std::size_t first_leaf = sound.find("key2\x10") / kPage;
  std::string bytes = with_another_root(sound, first_leaf);
  const std::string_view index_key = backend::meta_key::kConsistentIndex;
  base::put_be64(bytes.data() + bytes.find(index_key, sound.size()) + index_key.size(), 10);

  CHECK(verdict(folder, bytes) == Exit::kDamage);
  // A crash of etcd can leave the same, so a recovery may use the newest commit, and apply the log to it.
  base::ProgressBar progress;
  CHECK(state_of_file(base::posix_env(), folder / "damaged", progress)->damage.empty());
  Options salvage = at(folder / "damaged");
  salvage.other = folder / "rescued";
  const Answer answer = run(salvage_command, salvage);
  CHECK(answer.code() == Exit::kDamage);
  CHECK(answer.text.find("leads to index 10 and") != std::string::npos);
  CHECK(run(buckets_command, at(salvage.other)).text == run(buckets_command, at(options.bbolt)).text);
}

TEST_CASE("lost commit: a restore, which lowers the index, is none") {
  Member member;
  member.put(2, "k", 2, 1, "v");
  member.backend->buffer().set_applied(50, 4);
  member.commit();
  member.backend->buffer().set_applied(3, 1);
  member.put_row(Bucket::kMembers, "a1", R"({"id":161})");
  member.commit();
  CHECK(run(meta_command, at(member.file())).lines()[0]["consistent_index"] == 3);
  CHECK(run(verify_command, at(member.file())).code() == Exit::kFine);
}

TEST_CASE("compaction evidence: what shows that a row was removed") {
  using Verdict = CompactionEvidence::Verdict;
  struct Change {
    std::int64_t main;
    std::string key;
    std::int64_t created, version;  // version 0: a tombstone
    std::uint64_t page;
  };
  const auto judge = [](const std::vector<Change>& outside, const std::vector<Change>& tree, std::int64_t main, const std::vector<mvcc::Revision>& earlier = {}) {
    CompactionEvidence evidence;
    const auto each = [](const std::vector<Change>& rows, bool in_tree, const std::function<void(const SavedRow&)>& take) {
      for (const Change& row : rows) {
        std::string value;
        const bool put = row.version > 0;
        mvcc::append_encoded({.key = row.key, .create_revision = row.created, .mod_revision = put ? row.main : 0, .version = row.version, .value = {}, .lease = 0}, value);
        const mvcc::RowKeyBytes key({row.main, 0}, !put);
        take({.bucket = Bucket::kKey, .key = key, .value = value, .in_tree = in_tree, .page = row.page, .lost = !in_tree});
      }
    };
    each(tree, true, [&](const SavedRow& row) { evidence.add(row); });
    const mvcc::RowKeyBytes mark({100, 0}, false);
    evidence.add({.bucket = Bucket::kMeta, .key = mvcc::kScheduledCompactRevKey, .value = mark});
    each(outside, false, [&](const SavedRow& row) { evidence.add(row); });
    CHECK(evidence.has_candidates());
    each(tree, true, [&](const SavedRow& row) { evidence.add_tree_row(row); });
    evidence.offer_earlier_tree(earlier);
    evidence.decide();
    return evidence.verdict(mvcc::RowKeyBytes({main, 0}, false));
  };
  CHECK(judge({{50, "a", 50, 1, 7}}, {}, 50) == Verdict::kUnproven);
  CHECK(judge({{101, "a", 101, 1, 7}}, {}, 101) == Verdict::kBelongs);
  // The row was overwritten or deleted before the compaction.
  CHECK(judge({{50, "a", 50, 1, 7}, {60, "a", 50, 2, 7}}, {}, 50) == Verdict::kRemoved);
  CHECK(judge({{50, "a", 50, 1, 7}, {60, "a", 50, 2, 7}}, {}, 60) == Verdict::kUnproven);
  CHECK(judge({{50, "a", 50, 1, 7}, {60, "a", 0, 0, 7}}, {}, 50) == Verdict::kRemoved);
  CHECK(judge({{50, "a", 50, 1, 7}}, {{60, "a", 50, 2, 9}}, 50) == Verdict::kRemoved);
  // The next row of the key continues this one, or an unknown one.
  CHECK(judge({{50, "a", 50, 1, 7}}, {{120, "a", 50, 2, 9}}, 50) == Verdict::kUnproven);
  CHECK(judge({{50, "a", 50, 1, 7}}, {{120, "a", 50, 3, 9}}, 50) == Verdict::kRemoved);
  CHECK(judge({{50, "a", 50, 1, 7}}, {{120, "a", 120, 1, 9}}, 50) == Verdict::kRemoved);
  CHECK(judge({{50, "a", 50, 1, 7}, {120, "a", 0, 0, 8}}, {}, 50) == Verdict::kUnproven);
  // A later copy of the leaf has the neighbours of the row, but not the row.
  CHECK(judge({{40, "b", 40, 1, 7}, {50, "a", 50, 1, 7}, {60, "c", 60, 1, 7}, {40, "b", 40, 1, 8}, {60, "c", 60, 1, 8}}, {}, 50) == Verdict::kRemoved);
  CHECK(judge({{40, "b", 40, 1, 7}, {50, "a", 50, 1, 7}, {60, "c", 60, 1, 7}, {40, "b", 40, 1, 8}, {60, "c", 60, 1, 8}}, {}, 60) == Verdict::kUnproven);
  // The tree of an earlier commit decides.
  CHECK(judge({{50, "a", 50, 1, 7}}, {}, 50, {{50, 0}}) == Verdict::kBelongs);
  CHECK(judge({{50, "a", 50, 1, 7}}, {}, 50, {{51, 0}}) == Verdict::kRemoved);
}

}  // namespace etcdpp::inspect::database
