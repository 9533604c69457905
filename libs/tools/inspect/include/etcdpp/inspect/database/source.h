#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::inspect::database {

using backend::Bucket;

/// A row of a bucket. A row with a wrong checksum is passed on too, with the bytes as they are stored, and `intact` is
/// false.
struct Row {
  base::BytesView key;
  base::BytesView value;
  bool intact = true;
};
using RowVisitor = std::function<base::Result<>(const Row& row)>;

/// The "error" that a visitor returns when it has seen enough. It ends the scan without being a failure.
base::Error enough();
bool is_enough(const base::Error& error);

/// The error when a running member has changed the file so that the answer would be incomplete or would mix commits.
/// Another attempt may succeed.
base::Error overtaken(std::string context);
/// Also recognises the errors with which the readers of backend and bolt give up on a busy member.
bool is_overtaken(const base::Error& error);

enum class Engine { kOwn, kBbolt };

/// What the file of a database says about itself, apart from its rows.
struct FileFacts {
  Engine engine = Engine::kOwn;
  std::uint64_t file_size = 0;
  std::uint64_t page_size = 0;
  std::uint64_t pages = 0;
  std::uint64_t transaction = 0;
  /// Only databases of etcdpp have these, and only if the rows that hold them are intact.
  std::optional<std::uint64_t> format_version, cluster_id, member_id, live_bytes;
};

/// Something that is wrong, and its place: a page and a byte of the file, or a row.
struct Problem {
  std::string where;
  std::string what;
};

/// The result of checking all pages.
struct PageCheck {
  std::vector<Problem> problems;
  std::uint64_t problem_count = 0;
  std::optional<std::uint64_t> free_pages;
  /// The file was written to during the check. The problems may then come from reading a changing file.
  bool overtaken = false;
};

/// A row that salvage found.
struct SavedRow {
  Bucket bucket;
  base::BytesView key;
  base::BytesView value;
  bool in_tree = true;
  /// The page that has the row, or the first part of it.
  std::uint64_t page = 0;
  bool in_parts = false;
  /// For a row outside of the trees: whether something is lost in its place. Other rows of bucket `key` are passed on
  /// as well, because they show what a compaction has removed (see CompactionEvidence).
  bool lost = false;
  /// The tree is damaged where this row would be, so its absence from the tree proves nothing.
  bool in_damaged_range = false;
};
using SavedRowVisitor = std::function<base::Result<>(const SavedRow& row)>;
/// The totals of all rows in the trees. Source::contradictions() compares them with other data of the file.
struct RowTotals {
  std::uint64_t rows = 0;
  std::uint64_t bytes = 0;
  std::uint64_t key_rows = 0;
};

struct SalvageOutcome {
  std::vector<Problem> losses;
  std::uint64_t loss_count = 0;
};

/// An opened database, of etcdpp (LMDB) or of etcd (bbolt). Every command reads through this class.
///
/// It only reads, and takes no lock. A source from open_source() shows one commit, even if a member is running. A scan
/// that cannot keep this promise, because a compaction has removed rows meanwhile, ends with overtaken(); the rows that
/// it has visited may then be incomplete. With the other sources, rows may belong to different commits.
/// Threads: one. Errors: overtaken(), and those of backend and bolt.
class Source {
 public:
  virtual ~Source() = default;
  virtual const std::string& path() const = 0;
  virtual base::Result<FileFacts> facts() = 0;
  /// The same as facts().transaction, but the sources of files read nothing for it.
  virtual std::uint64_t transaction() { return facts().value_or(FileFacts()).transaction; }
  virtual base::Result<PageCheck> check_pages() = 0;
  /// Compares the rows with other data of the file, which may show that rows are missing. Without this check, a tree
  /// that was emptied, or replaced by a part of itself, would look valid.
  virtual base::Result<std::vector<Problem>> contradictions(const RowTotals& totals) = 0;
  /// The names of buckets that etcd does not know.
  virtual base::Result<std::vector<base::Bytes>> foreign_buckets() = 0;
  /// The buckets of etcd that exist in this database.
  virtual base::Result<std::vector<Bucket>> buckets() = 0;

  /// Visits all rows of a bucket in key order. An absent bucket has no rows.
  base::Result<> scan(Bucket bucket, const RowVisitor& visit);
  /// Visits the rows of bucket `key`, beginning with the row key `first`.
  base::Result<> scan_rows_from(base::BytesView first, const RowVisitor& visit);
  /// Visits the rows of these puts, which an earlier scan has seen. The revisions must ascend. The cost depends on
  /// their number, not on the size of the database. A compaction does not disturb this unless it removes one of them.
  base::Result<> find_rows(std::span<const mvcc::Revision> wanted, const RowVisitor& visit);
  /// Visits the rows of one of foreign_buckets().
  virtual base::Result<> scan_foreign(base::BytesView /*name*/, const RowVisitor& /*visit*/) { return {}; }
  /// Shows the following scans on the progress bar, with this description.
  void show(base::ProgressBar& progress, const std::string& what);
  base::ProgressBar* progress() const { return progress_; }

 protected:
  virtual base::Result<> do_scan(Bucket bucket, const RowVisitor& visit) = 0;
  virtual base::Result<> do_scan_rows(base::BytesView first, const RowVisitor& visit) = 0;
  /// Fails if rows of bucket `key` may have been removed since the source was opened.
  virtual base::Result<> check_no_row_removed() { return {}; }

 private:
  base::ProgressBar* progress_ = nullptr;
};

/// Visits the rows of a database in any state, even if it cannot be opened. First come the rows of the trees, ordered
/// by bucket name and key. If something was lost, the rows on other pages follow in any order, because they may be the
/// lost ones. If the newest commit is lost (lost_commit.h), the trees are those of the commit before it. Errors:
/// overtaken() if a member commits meanwhile.
base::Result<SalvageOutcome> salvage(base::Env& env, const std::string& path, Engine engine, const SavedRowVisitor& visit);

/// Visits the trees that earlier commits had for bucket `key`. For each tree, the visitor receives the revisions of its
/// rows up to `compacted`. A tree is visited only if it is still valid and its commit had finished the same compaction.
/// A tree that had already lost rows at that commit has fewer rows than the others.
using EarlierTreeVisitor = std::function<void(std::vector<mvcc::Revision> rows)>;
base::Result<> find_earlier_trees(base::Env& env, const std::string& path, Engine engine, std::int64_t compacted, const EarlierTreeVisitor& visit);

/// Finds the database file for a path. The path is the file itself, its directory, or a directory above that one.
base::Result<std::string> find_database(base::Env& env, const std::string& path);
/// Detects whether a file has the format of etcdpp or of etcd. If both meta pages are damaged, it examines the other
/// pages. The result is empty if the file has neither format.
base::Result<std::optional<Engine>> detect_engine(base::Env& env, const std::string& file);
/// Calls find_database(), and opens the newest commit of the file. The buckets other than `key` are read at once and
/// kept in memory (at most 1 GiB), because a running member overwrites their rows.
base::Result<std::unique_ptr<Source>> open_source(base::Env& env, const std::string& path);
/// The same for a caller that needs only the buckets `key`, `meta` and `needed`. The others are not read in advance, so
/// their rows may belong to later commits.
base::Result<std::unique_ptr<Source>> open_source(base::Env& env, const std::string& path, std::span<const Bucket> needed);

base::Result<std::unique_ptr<Source>> open_own_source(base::Env& env, const std::string& file);
base::Result<std::unique_ptr<Source>> open_bolt_source(base::Env& env, const std::string& file);
base::Result<SalvageOutcome> salvage_own(base::Env& env, const std::string& file, const SavedRowVisitor& visit);
base::Result<SalvageOutcome> salvage_bolt(base::Env& env, const std::string& file, const SavedRowVisitor& visit);
base::Result<> find_earlier_trees_own(base::Env& env, const std::string& file, std::int64_t compacted, const EarlierTreeVisitor& visit);
base::Result<> find_earlier_trees_bolt(base::Env& env, const std::string& file, std::int64_t compacted, const EarlierTreeVisitor& visit);

}  // namespace etcdpp::inspect::database
