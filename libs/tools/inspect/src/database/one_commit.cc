// Shows one commit of a database to which a member may be writing, without a lock and without a copy of the file.
//
// The small buckets are read between two commits and kept. Bucket `key` is too large for that, but its rows never
// change: a member appends new ones, and only a compaction removes any. So the rows up to the last one of the commit
// can be read from any later commit, as long as no compaction has been at work.

#include "one_commit.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <etcdpp/bolt/errc.h>

#include "key_rows.h"

namespace etcdpp::inspect::database {

namespace {

/// The key of the last row of bucket `key`, given a row key that is not after it.
base::Result<base::Bytes> last_row_key_from(Source& source, base::BytesView first) {
  base::Bytes last;
  ETCDPP_TRY(source.scan_rows_from(first, [&](const Row& row) -> base::Result<> {
    last = row.key;
    return {};
  }));
  return last;
}

/// The key of the last row of bucket `key`, or an empty one if there is no row.
base::Result<base::Bytes> last_row_key(Source& source) {
  constexpr std::int64_t kLongestStep = std::int64_t{1} << 61;
  // The steps grow until they pass the greatest main revision that has a row, and then shrink.
  base::Bytes near;
  std::int64_t main = 0;
  bool passed = false;
  for (std::int64_t step = 1; step != 0; step = passed ? step / 2 : step * 2) {
    bool there = false;
    ETCDPP_TRY(source.scan_rows_from(mvcc::RowKeyBytes({main + step, 0}, false), [&](const Row& row) -> base::Result<> {
      there = true;
      near = row.key;
      return enough();
    }));
    if (there) main += step;
    passed |= !there || step == kLongestStep;
  }
  return last_row_key_from(source, near);
}

class OneCommit final : public Source {
 public:
  explicit OneCommit(std::unique_ptr<Source> moving) : moving_(std::move(moving)) {}

  /// Reads what a later commit would change, and returns whether all of it came from one commit. Damage is not an error
  /// here: the scan that meets it reports it. `earlier_end` is the result of last_row_key(), from a moment ago.
  base::Result<bool> hold(std::span<const Bucket> needed, const base::Result<base::Bytes>& earlier_end) {
    ETCDPP_ASSIGN(facts_, moving_->facts());
    hold_bucket(Bucket::kMeta);
    for (const Bucket bucket : needed)
      if (bucket != Bucket::kKey && bucket != Bucket::kMeta) hold_bucket(bucket);
    if (earlier_end) {
      auto last = last_row_key_from(*moving_, *earlier_end);
      // Nothing is found if a compaction has just removed the earlier end.
      if (last && last->empty()) last = last_row_key(*moving_);
      if (last) last_row_ = std::move(*last);
    }
    return !has_moved();
  }
  std::uint64_t held_bytes() const { return held_bytes_; }

  const std::string& path() const override { return moving_->path(); }
  base::Result<FileFacts> facts() override { return facts_; }
  base::Result<PageCheck> check_pages() override { return moving_->check_pages(); }
  base::Result<std::vector<Problem>> contradictions(const RowTotals& totals) override {
    return moving_->contradictions(totals);
  }
  base::Result<std::vector<base::Bytes>> foreign_buckets() override { return moving_->foreign_buckets(); }
  base::Result<std::vector<Bucket>> buckets() override { return moving_->buckets(); }
  base::Result<> scan_foreign(base::BytesView name, const RowVisitor& visit) override {
    return moving_->scan_foreign(name, visit);
  }

 protected:
  base::Result<> do_scan(Bucket bucket, const RowVisitor& visit) override {
    if (bucket == Bucket::kKey) return do_scan_rows({}, visit);
    const auto held = held_.find(bucket);
    if (held == held_.end()) return moving_->scan(bucket, visit);
    for (const HeldRow& row : held->second.rows) ETCDPP_TRY(visit({row.key, row.value, row.intact}));
    return held->second.end;
  }

  base::Result<> do_scan_rows(base::BytesView first, const RowVisitor& visit) override {
    return moving_->scan_rows_from(first, [&](const Row& row) -> base::Result<> {
      if (last_row_ && row.key > *last_row_) {
        if (has_moved()) return enough();
        // The row is not new, so the tree is damaged, and its end is not where it seemed to be.
        last_row_.reset();
      }
      return visit(row);
    });
  }

  base::Result<> check_no_row_removed() override {
    if (!has_moved()) return {};
    if (!last_row_) return overtaken(path() + ": the end of the history could not be read, and has moved since");
    ETCDPP_ASSIGN(const CompactionMarks then, read_compaction_marks(*this));
    ETCDPP_ASSIGN(const CompactionMarks now, read_compaction_marks(*moving_));
    if (then.finished >= then.scheduled && now.in_force() == then.in_force()) return {};
    return overtaken(path() + ": the compaction at revision " + std::to_string(now.in_force()) + " was removing rows");
  }

 private:
  struct HeldRow {
    base::Bytes key, value;
    bool intact = true;
  };
  struct HeldBucket {
    std::vector<HeldRow> rows;
    /// The error that ended the scan after these rows, if there was one.
    base::Result<> end;
  };

  void hold_bucket(Bucket bucket) {
    constexpr std::uint64_t kMaxHeldBytes = std::uint64_t{1} << 30;
    HeldBucket& held = held_[bucket];
    held.end = moving_->scan(bucket, [&](const Row& row) -> base::Result<> {
      held_bytes_ += sizeof(HeldRow) + row.key.size() + row.value.size();
      if (held_bytes_ > kMaxHeldBytes)
        return base::Error(std::make_error_code(std::errc::not_enough_memory),
                           path() + ": the buckets other than `key` have more than 1 GiB");
      held.rows.push_back({base::Bytes(row.key), base::Bytes(row.value), row.intact});
      return {};
    });
  }

  /// Whether anything has been read from a later commit.
  bool has_moved() { return moving_->transaction() != facts_.transaction; }

  const std::unique_ptr<Source> moving_;
  FileFacts facts_;
  std::map<Bucket, HeldBucket> held_;
  std::uint64_t held_bytes_ = 0;
  /// Absent if damage hides the end of the history.
  std::optional<base::Bytes> last_row_;
};

}  // namespace

base::Result<std::unique_ptr<Source>> open_moving_source(base::Env& env, const std::string& file) {
  ETCDPP_ASSIGN(const auto engine, detect_engine(env, file));
  if (!engine)
    return base::Error(bolt::Errc::kNotADatabase,
                       file + ": the file is neither a database of etcdpp (LMDB) nor of etcd (bbolt)");
  return *engine == Engine::kOwn ? open_own_source(env, file) : open_bolt_source(env, file);
}

base::Result<std::int64_t> newest_revision(Source& source) {
  ETCDPP_ASSIGN(const CompactionMarks marks, read_compaction_marks(source));
  ETCDPP_ASSIGN(const base::Bytes last, last_row_key(source));
  const auto row = mvcc::decode_row_key(last);
  return resolve_revision(0, row ? row->revision.main : 0, marks);
}

base::Result<std::unique_ptr<Source>> open_source(base::Env& env, const std::string& path,
                                                  std::span<const Bucket> needed) {
  // Large buckets get fewer attempts: they take longer, and more attempts are unlikely to help.
  constexpr int kMaxTries = 50;
  constexpr std::uint64_t kMaxBytesTried = std::uint64_t{256} << 20;
  ETCDPP_ASSIGN(const std::string file, find_database(env, path));
  ETCDPP_ASSIGN(const auto first, open_moving_source(env, file));
  const base::Result<base::Bytes> earlier_end = last_row_key(*first);
  std::uint64_t bytes_tried = 0;
  for (int tries = 0; tries < kMaxTries && bytes_tried < kMaxBytesTried; ++tries) {
    ETCDPP_ASSIGN(auto moving, open_moving_source(env, file));
    auto commit = std::make_unique<OneCommit>(std::move(moving));
    ETCDPP_ASSIGN(const bool held, commit->hold(needed, earlier_end));
    if (held) return std::unique_ptr<Source>(std::move(commit));
    bytes_tried += commit->held_bytes();
  }
  return overtaken(file + ": its commits follow each other too fast to read one of them");
}

base::Result<std::unique_ptr<Source>> open_source(base::Env& env, const std::string& path) {
  return open_source(env, path, backend::kBuckets);
}

CommitWatch::CommitWatch(base::Env& env, std::string file)
    : env_(env), file_(std::move(file)), transaction_(newest_transaction()) {}

base::Result<> CommitWatch::check() const {
  if (newest_transaction() == transaction_) return {};
  return overtaken(file_ + ": a search through all pages needs a file that nobody writes to");
}

std::optional<std::uint64_t> CommitWatch::newest_transaction() const {
  const auto source = open_moving_source(env_, file_);
  return source ? std::optional((*source)->transaction()) : std::nullopt;
}

}  // namespace etcdpp::inspect::database
