#include <algorithm>
#include <map>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/backend/errc.h>
#include <etcdpp/backend/salvage.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/inspect/database/source.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/revision.h>

#include "lost_ranges.h"

namespace etcdpp::inspect::database {

namespace {

Problem as_problem(const backend::SalvageLoss& loss) {
  return {"page " + std::to_string(loss.page) + " (byte " + std::to_string(loss.offset) + ")",
          loss.what + (loss.tree.empty() ? "" : " (tree " + loss.tree + ")")};
}

class OwnSource final : public Source {
 public:
  OwnSource(base::Env& env, std::unique_ptr<backend::DatabaseFile> file) : env_(env), file_(std::move(file)) {}

  const std::string& path() const override { return file_->pages().path(); }

  base::Result<FileFacts> facts() override {
    FileFacts facts;
    ETCDPP_ASSIGN(const auto file, env_.open(path(), base::OpenMode::kReadOnly));
    ETCDPP_ASSIGN(facts.file_size, file->size());
    backend::PageReader& pages = file_->pages();
    facts.page_size = pages.page_size();
    facts.pages = pages.pages();
    facts.transaction = pages.transaction();
    if (const auto identity = file_->identity()) {
      facts.format_version = identity->format_version;
      facts.cluster_id = identity->cluster_id;
      facts.member_id = identity->member_id;
      facts.live_bytes = identity->live_bytes;
    }
    return facts;
  }

  std::uint64_t transaction() override { return file_->pages().transaction(); }

  base::Result<PageCheck> check_pages() override {
    // If a member is running, commits may overtake the check. The problems found may then come from reading, not from
    // the file.
    constexpr int kTries = 5;
    PageCheck check;
    for (int tries = 1; tries <= kTries; ++tries) {
      check = {};
      ETCDPP_ASSIGN(const auto pages, backend::PageReader::open(env_, path()));
      const base::Result<> walked = pages->verify();
      if (!pages->both_metas()) check.problems.push_back({"page 0 or 1", "one of the two meta pages is damaged"});
      if (!walked) {
        if (base::storage_fault(walked.error()) != base::StorageFault::kCorrupt) return walked.error();
        check.problems.push_back({"pages", walked.error().message()});
        // check_pages() stops at the first damaged page. salvage() continues after it.
        const auto more = backend::salvage(env_, path(), [](const backend::SalvagedRow&) -> base::Result<> { return {}; });
        if (more) {
          for (const auto& loss : more->losses) check.problems.push_back(as_problem(loss));
          check.problem_count = more->loss_count - more->losses.size();
        }
      }
      check.problem_count += check.problems.size();
      ETCDPP_ASSIGN(const auto now, backend::PageReader::open(env_, path()));
      check.overtaken = now->transaction() != pages->transaction();
      if (!check.overtaken) break;
    }
    return check;
  }

  base::Result<std::vector<Problem>> contradictions(const RowTotals& totals) override {
    std::vector<Problem> found;
    ETCDPP_ASSIGN(const auto identity, file_->identity());
    const std::uint64_t now = backend::DatabaseFile::live_bytes(totals.rows, totals.bytes);
    if (identity.live_bytes && *identity.live_bytes != now)
      found.push_back({"the trees", "have rows of " + std::to_string(now) + " bytes, but " + std::to_string(*identity.live_bytes) +
                                        " bytes were written: a tree was emptied, or its root was replaced"});
    return found;
  }

  base::Result<std::vector<base::Bytes>> foreign_buckets() override { return std::vector<base::Bytes>(); }
  base::Result<std::vector<Bucket>> buckets() override { return std::vector<Bucket>(backend::kBuckets.begin(), backend::kBuckets.end()); }

 protected:
  base::Result<> do_scan(Bucket bucket, const RowVisitor& visit) override {
    return file_->scan_bucket(bucket, [&](const backend::DatabaseFile::FileRow& row) -> base::Result<> {
      return visit({row.key, row.value, row.intact});
    });
  }
  base::Result<> do_scan_rows(base::BytesView first, const RowVisitor& visit) override {
    return file_->scan_rows(first, [&](const backend::DatabaseFile::FileRow& row) -> base::Result<> {
      return visit({row.key, row.value, row.intact});
    });
  }

 private:
  base::Env& env_;
  std::unique_ptr<backend::DatabaseFile> file_;
};

}  // namespace

base::Result<std::unique_ptr<Source>> open_own_source(base::Env& env, const std::string& file) {
  ETCDPP_ASSIGN(auto opened, backend::DatabaseFile::open(env, file));
  return std::unique_ptr<Source>(std::make_unique<OwnSource>(env, std::move(opened)));
}

base::Result<SalvageOutcome> salvage_own(base::Env& env, const std::string& file, const SavedRowVisitor& visit) {
  // All buckets except `key` are small, so they are sorted in memory.
  constexpr std::uint64_t kMostHeld = std::uint64_t{1} << 30;
  std::map<std::pair<Bucket, base::Bytes>, base::Bytes> small;
  std::uint64_t held = 0;
  const auto gathered = backend::salvage(
      env, file,
      [&](const backend::SalvagedRow& row) -> base::Result<> {
        if (row.bucket == Bucket::kKey) return {};
        held += row.key.size() + row.value.size();
        if (held > kMostHeld) return base::Error(std::make_error_code(std::errc::not_enough_memory), file + ": the buckets other than `key` have more than 1 GiB, which is too much to sort in memory");
        small[{row.bucket, base::Bytes(row.key)}] = row.value;
        return {};
      },
      [](const backend::SalvageReport&) -> base::Result<> { return enough(); });
  if (!gathered && !is_enough(gathered.error())) return gathered.error();

  auto next = small.begin();
  const auto small_before = [&](Bucket bucket) -> base::Result<> {
    for (; next != small.end() && next->first.first < bucket; ++next)
      ETCDPP_TRY(visit({next->first.first, next->first.second, next->second}));
    return {};
  };
  LostRanges lost, damaged;
  ETCDPP_ASSIGN(const auto report, backend::salvage(
      env, file,
      [&](const backend::SalvagedRow& row) -> base::Result<> {
        SavedRow saved{.bucket = row.bucket, .key = row.key, .value = row.value, .in_tree = row.in_tree, .page = row.page, .in_parts = row.in_parts};
        if (!row.in_tree) {
          const backend::PlaceInTree place = backend::place_in_tree(row.bucket, row.key);
          saved.lost = lost.covers(place.tree, place.key) && !small.contains({row.bucket, base::Bytes(row.key)});
          if (!saved.lost && row.bucket != Bucket::kKey) return {};
          saved.in_damaged_range = row.bucket == Bucket::kKey && damaged.covers(place.tree, place.key);
        } else if (row.bucket != Bucket::kKey) {
          return {};
        } else {
          ETCDPP_TRY(small_before(Bucket::kKey));
        }
        return visit(saved);
      },
      [&](const backend::SalvageReport& so_far) -> base::Result<> {
        for (const backend::SalvageLoss& loss : so_far.losses) {
          lost.add(loss.tree, loss.first, loss.end);
          // If a whole tree is reported as lost, perhaps only its root is damaged. The remaining rows then tell what
          // belongs between them.
          if (!loss.tree.empty() && (!loss.first.empty() || loss.end)) damaged.add(loss.tree, loss.first, loss.end);
        }
        for (; next != small.end(); ++next) ETCDPP_TRY(visit({next->first.first, next->first.second, next->second}));
        return {};
      }));
  SalvageOutcome outcome;
  for (const auto& loss : report.losses) outcome.losses.push_back(as_problem(loss));
  outcome.loss_count = report.loss_count;
  return outcome;
}

// LMDB reuses a page at the earliest in the third transaction after the one that freed it, so the commit before the
// newest one is always complete.
base::Result<> find_earlier_trees_own(base::Env& env, const std::string& file, std::int64_t compacted, const EarlierTreeVisitor& visit) {
  const auto earlier = backend::DatabaseFile::open_earlier(env, file);
  if (!earlier) return {};
  std::int64_t scheduled = -1, finished = -1;
  std::vector<mvcc::Revision> rows;
  const auto read = [&]() -> base::Result<> {
    ETCDPP_TRY((*earlier)->scan_bucket(Bucket::kMeta, [&](const backend::DatabaseFile::FileRow& row) -> base::Result<> {
      const auto mark = mvcc::decode_row_key(row.value);
      if (mark && row.key == mvcc::kScheduledCompactRevKey) scheduled = mark->revision.main;
      if (mark && row.key == mvcc::kFinishedCompactRevKey) finished = mark->revision.main;
      return {};
    }));
    if (scheduled != compacted || finished != compacted) return {};
    return (*earlier)->scan_rows({}, [&](const backend::DatabaseFile::FileRow& row) -> base::Result<> {
      if (const auto at = mvcc::decode_row_key(row.key); at && at->revision.main <= compacted) rows.push_back(at->revision);
      return {};
    });
  };
  if (read()) visit(std::move(rows));
  return {};
}

}  // namespace etcdpp::inspect::database
