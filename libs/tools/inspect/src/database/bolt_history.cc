#include "bolt_history.h"

#include <algorithm>
#include <map>
#include <set>

#include <etcdpp/bolt/earlier_commits.h>
#include <etcdpp/bolt/errc.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::inspect::database {

namespace {

// The numbers in bucket `meta` of a commit.
struct CommitMarks {
  std::uint64_t index = 0;
  std::int64_t scheduled = -1;
  std::int64_t finished = -1;

  void look_at(base::BytesView key, base::BytesView value) {
    if (key == backend::meta_key::kConsistentIndex && value.size() == 8) index = base::get_be64(value.data());
    const auto mark = mvcc::decode_row_key(value);
    if (mark && key == mvcc::kScheduledCompactRevKey) scheduled = mark->revision.main;
    if (mark && key == mvcc::kFinishedCompactRevKey) finished = mark->revision.main;
  }
  bool compaction_is_over() const { return finished > 0 && finished == scheduled; }
};

const bolt::Bucket* find_bucket(const bolt::EarlierCommit& commit, Bucket name) {
  const auto there = std::find_if(commit.buckets.begin(), commit.buckets.end(), [&](const bolt::Bucket& bucket) { return bucket.name == backend::bucket_name(name); });
  return there == commit.buckets.end() ? nullptr : &*there;
}

struct EarlierKeys {
  std::uint64_t list_page = 0;
  bolt::Bucket bucket;
  /// Rows at or below the compaction that are on the root page, or are the first of a page below it.
  std::vector<base::Bytes> known_rows;
};

// Finds bucket `key` in each earlier commit that had finished the same compaction as the newest commit. There are none
// while a compaction is running.
base::Result<std::vector<EarlierKeys>> comparable_commits(bolt::Reader& reader, CommitMarks& now) {
  constexpr std::size_t kMost = 1'000;
  std::vector<EarlierKeys> found;
  ETCDPP_TRY(reader.scan(backend::bucket_name(Bucket::kMeta), {}, [&](base::BytesView key, base::BytesView value) -> base::Result<> {
    now.look_at(key, value);
    return {};
  }));
  if (!now.compaction_is_over()) return found;
  std::set<std::uint64_t> roots;
  ETCDPP_TRY(bolt::find_earlier_commits(reader, [&](const bolt::EarlierCommit& commit) -> base::Result<> {
    const bolt::Bucket* meta = find_bucket(commit, Bucket::kMeta);
    const bolt::Bucket* keys = find_bucket(commit, Bucket::kKey);
    if (!meta || !keys || found.size() >= kMost) return {};
    // If `meta` has a page of its own, a later commit may have reused that page. etcd stores `meta` within the list of
    // buckets.
    if (meta->root != 0 && !commit.is_last_before) return {};
    CommitMarks then;
    for (const auto& [key, value] : bolt::small_rows(reader, *meta)) then.look_at(key, value);
    // A crash cut off a commit with a higher index, so that commit never counted.
    if (then.index == 0 || then.index > now.index || then.scheduled != now.scheduled || then.finished != now.finished) return {};
    if (keys->root != 0 && !roots.insert(keys->root).second) return {};
    EarlierKeys earlier{commit.page, *keys, {}};
    for (base::Bytes& key : bolt::root_keys(reader, *keys)) {
      const auto at = mvcc::decode_row_key(key);
      // The page has been reused for something else.
      if (!at) return {};
      if (at->revision.main <= now.finished && earlier.known_rows.size() < kMost) earlier.known_rows.push_back(std::move(key));
    }
    found.push_back(std::move(earlier));
    return {};
  }));
  return found;
}

}  // namespace

Problem as_problem(const bolt::Problem& problem) {
  return {"page " + std::to_string(problem.page) + " (byte " + std::to_string(problem.offset) + ")", problem.what};
}

base::Result<std::optional<Problem>> rows_gone_since_earlier_commit(bolt::Reader& reader) {
  constexpr std::size_t kMostRows = 10'000;
  CommitMarks now;
  ETCDPP_ASSIGN(const std::vector<EarlierKeys> commits, comparable_commits(reader, now));
  std::map<base::Bytes, std::uint64_t> rows;  // the value is the page of the list of buckets that leads to the row
  for (const EarlierKeys& commit : commits)
    for (const base::Bytes& row : commit.known_rows)
      if (rows.size() < kMostRows) rows.emplace(row, commit.list_page);
  for (const auto& [row, list_page] : rows) {
    ETCDPP_ASSIGN(const bool there, reader.contains(backend::bucket_name(Bucket::kKey), row));
    if (there) continue;
    return std::optional(Problem{kKeyBucket, "has no row of revision " + std::to_string(mvcc::decode_row_key(row)->revision.main) +
                                                 ", which an earlier commit had (its list of buckets is page " + std::to_string(list_page) +
                                                 "), although no compaction has run since: the tree was emptied, or its root was replaced"});
  }
  return std::optional<Problem>();
}

base::Result<> find_earlier_trees_bolt(base::Env& env, const std::string& file, std::int64_t compacted, const EarlierTreeVisitor& visit) {
  constexpr std::size_t kMostTried = 16;
  const auto reader = bolt::Reader::open(env, file);
  if (!reader) return {};
  CommitMarks now;
  auto commits = comparable_commits(**reader, now);
  // If the damage makes the marks unreadable, there is nothing to compare with.
  if (!commits || now.finished != compacted) return {};
  // A root that knows more of these rows is less likely to have lost some.
  std::stable_sort(commits->begin(), commits->end(), [](const EarlierKeys& a, const EarlierKeys& b) { return a.known_rows.size() > b.known_rows.size(); });
  for (std::size_t i = 0; i < std::min(commits->size(), kMostTried); ++i) {
    std::vector<mvcc::Revision> rows;
    ETCDPP_ASSIGN(const bool whole, bolt::scan_earlier_keys(**reader, (*commits)[i].bucket, [&](base::BytesView key) {
      if (const auto at = mvcc::decode_row_key(key); at && at->revision.main <= compacted) rows.push_back(at->revision);
    }));
    if (whole) visit(std::move(rows));
  }
  return {};
}

}  // namespace etcdpp::inspect::database
