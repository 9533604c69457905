#include "older_commit.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "one_commit.h"

namespace etcdpp::inspect::database {

namespace {

base::Error only_for_reading() {
  return base::Error(std::make_error_code(std::errc::read_only_file_system));
}

/// A file in which one page reads as zeros.
class FileWithoutPage final : public base::File {
 public:
  FileWithoutPage(std::unique_ptr<base::File> file, std::uint64_t page, std::uint64_t page_size)
      : file_(std::move(file)), begin_(page * page_size), end_(begin_ + page_size) {}

  const std::string& path() const override { return file_->path(); }
  base::Result<std::uint64_t> size() const override { return file_->size(); }
  base::Result<std::size_t> read_at(std::uint64_t offset, char* out, std::size_t length) override {
    ETCDPP_ASSIGN(const std::size_t got, file_->read_at(offset, out, length));
    for (std::uint64_t at = std::max(offset, begin_); at < std::min(offset + got, end_); ++at) out[at - offset] = 0;
    return got;
  }
  base::Result<> write_at(std::uint64_t, std::string_view) override { return only_for_reading(); }
  base::Result<> sync_data() override { return only_for_reading(); }
  base::Result<> sync_all() override { return only_for_reading(); }
  base::Result<> truncate(std::uint64_t) override { return only_for_reading(); }
  base::Result<> allocate(std::uint64_t) override { return only_for_reading(); }
  base::Result<> lock(bool) override { return only_for_reading(); }
  base::Result<> drop_cache() override { return file_->drop_cache(); }

 private:
  const std::unique_ptr<base::File> file_;
  const std::uint64_t begin_, end_;
};

/// Hides one meta page, so that every reader of either format uses the other one.
class WithoutMetaPage final : public base::Env {
 public:
  WithoutMetaPage(base::Env& env, std::uint64_t page, std::uint64_t page_size)
      : env_(env), page_(page), page_size_(page_size) {}

  base::Result<std::unique_ptr<base::File>> open(const std::string& path, base::OpenMode, unsigned) override {
    ETCDPP_ASSIGN(auto file, env_.open(path, base::OpenMode::kReadOnly));
    return std::unique_ptr<base::File>(std::make_unique<FileWithoutPage>(std::move(file), page_, page_size_));
  }
  bool exists(const std::string& path) override { return env_.exists(path); }
  base::Result<std::vector<std::string>> list(const std::string& directory) override { return env_.list(directory); }
  base::Result<> make_directories(const std::string&, unsigned) override { return only_for_reading(); }
  base::Result<> remove(const std::string&) override { return only_for_reading(); }
  base::Result<> remove_tree(const std::string&) override { return only_for_reading(); }
  base::Result<> rename(const std::string&, const std::string&) override { return only_for_reading(); }
  base::Result<> sync_directory(const std::string&) override { return only_for_reading(); }

 private:
  base::Env& env_;
  const std::uint64_t page_, page_size_;
};

/// How far a commit has come. What cannot be read counts as nothing.
struct CommitProgress {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  base::Bytes members;
  std::optional<std::int64_t> revision;
};

CommitProgress progress_of(Source& source) {
  CommitProgress progress;
  static_cast<void>(source.scan(Bucket::kMeta, [&](const Row& row) -> base::Result<> {
    if (!row.intact || row.value.size() != 8) return {};
    if (row.key == backend::meta_key::kConsistentIndex) progress.index = base::get_be64(row.value.data());
    if (row.key == backend::meta_key::kTerm) progress.term = base::get_be64(row.value.data());
    return {};
  }));
  static_cast<void>(source.scan(Bucket::kMembers, [&](const Row& row) -> base::Result<> {
    progress.members.append(row.key).append(row.value);
    return {};
  }));
  return progress;
}

/// The index of `newer` is not above that of `older`.
bool is_behind(const CommitProgress& newer, const CommitProgress& older, Engine engine) {
  const bool lacks_rows = newer.revision && newer.revision < older.revision;
  // In bbolt, an unfinished commit may have reused pages of the older one. Its rows alone then prove nothing.
  if (newer.index == older.index) return lacks_rows && engine == Engine::kOwn;
  // The tools that restore a database lower its index. They also change its members, or begin again with term 1.
  const bool restored = newer.term <= 1 || newer.members != older.members;
  return newer.index == 0 || lacks_rows || !restored;
}

bool can_be_read_whole(Source& source) {
  return std::ranges::all_of(backend::kBuckets, [&](Bucket bucket) {
    bool intact = true;
    const base::Result<> scanned = source.scan(bucket, [&](const Row& row) -> base::Result<> {
      intact &= row.intact;
      return {};
    });
    return scanned && intact;
  });
}

/// Whether any page of the file has a row above this revision.
bool has_row_above(base::Env& env, const std::string& file, Engine engine, std::int64_t revision) {
  bool found = false;
  static_cast<void>(salvage_newest_commit(env, file, engine, [&](const SavedRow& row) -> base::Result<> {
    if (row.bucket != Bucket::kKey) return {};
    const auto at = mvcc::decode_row_key(row.key);
    found = at && at->revision.main > revision;
    return found ? base::Result<>(enough()) : base::Result<>();
  }));
  return found;
}

std::string progress_text(const CommitProgress& progress) {
  if (progress.index == 0) return "no readable state";
  return "index " + std::to_string(progress.index) +
         (progress.revision ? " and revision " + std::to_string(*progress.revision) : "");
}

base::Result<std::optional<LostCommit>> compare_commits(base::Env& env, const std::string& file) {
  const CommitWatch watch(env, file);
  ETCDPP_ASSIGN(const auto newer, open_moving_source(env, file));
  ETCDPP_ASSIGN(const FileFacts facts, newer->facts());
  for (const std::uint64_t page : {0, 1}) {
    WithoutMetaPage hiding(env, page, facts.page_size);
    ETCDPP_ASSIGN(const auto older, open_moving_source(hiding, file));
    if (older->transaction() >= facts.transaction) continue;
    CommitProgress now = progress_of(*newer), before = progress_of(*older);
    if (now.index > before.index) break;
    if (const auto revision = newest_revision(*newer)) now.revision = *revision;
    ETCDPP_ASSIGN(before.revision, newest_revision(*older));
    if (!is_behind(now, before, facts.engine) || !watch.check() || !can_be_read_whole(*older)) break;
    // If the rows of the newer commit are in the file, only its index is damaged.
    if (now.index == 0 && has_row_above(env, file, facts.engine, before.revision.value_or(0))) break;
    ETCDPP_TRY(watch.check());
    const bool certain = facts.engine == Engine::kOwn || now.index == 0;
    Problem problem{"page " + std::to_string(page) + " (byte " + std::to_string(page * facts.page_size) + ")",
                    "is the newer meta page, but leads to " + progress_text(now) + ", while the older one leads to " +
                        progress_text(before) + ": the pages of the last commit are lost" +
                        (certain ? "" : ", or a crash cut off a commit just before its meta page")};
    return std::optional(LostCommit{page, std::move(problem), certain});
  }
  return std::optional<LostCommit>();
}

}  // namespace

std::optional<LostCommit> find_lost_commit(base::Env& env, const std::string& file) {
  // A file without two readable commits has nothing to compare. Other checks report its damage.
  return compare_commits(env, file).value_or(std::nullopt);
}

base::Result<SalvageOutcome> salvage_newest_commit(base::Env& env, const std::string& file, Engine engine,
                                                   const SavedRowVisitor& visit) {
  return engine == Engine::kOwn ? salvage_own(env, file, visit) : salvage_bolt(env, file, visit);
}

base::Result<SalvageOutcome> salvage_older_commit(base::Env& env, const std::string& file, Engine engine,
                                                  const LostCommit& lost, const SavedRowVisitor& visit) {
  ETCDPP_ASSIGN(const auto source, open_moving_source(env, file));
  ETCDPP_ASSIGN(const FileFacts facts, source->facts());
  WithoutMetaPage hiding(env, lost.meta_page, facts.page_size);
  // The small buckets of the older commit are whole, so other pages could only add rows that were deleted.
  const SavedRowVisitor without_old_rows = [&](const SavedRow& row) {
    return row.in_tree || row.bucket == Bucket::kKey ? visit(row) : base::Result<>();
  };
  ETCDPP_ASSIGN(SalvageOutcome outcome, salvage_newest_commit(hiding, file, engine, without_old_rows));
  // The hidden page is reported as damaged, once for each tree.
  outcome.loss_count -=
      std::erase_if(outcome.losses, [&](const Problem& loss) { return loss.where == lost.problem.where; });
  outcome.losses.insert(outcome.losses.begin(), lost.problem);
  ++outcome.loss_count;
  return outcome;
}

}  // namespace etcdpp::inspect::database
