#include <etcdpp/inspect/database/source.h>

#include <cerrno>
#include <cstring>

#include <etcdpp/backend/errc.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/error_category.h>
#include <etcdpp/bolt/errc.h>

#include "key_rows.h"
#include "older_commit.h"
#include "one_commit.h"

namespace etcdpp::inspect::database {

namespace {

std::string message_of(int) { return "a running member has changed the database while it was read"; }

std::error_code overtaken_code() {
  static const base::ErrorCategory category("inspect.database", message_of);
  return {1, category};
}

}  // namespace

base::Error enough() { return base::Error(std::make_error_code(std::errc::operation_canceled)); }
bool is_enough(const base::Error& error) { return error.code == std::make_error_code(std::errc::operation_canceled); }

base::Error overtaken(std::string context) { return base::Error(overtaken_code(), std::move(context)); }
bool is_overtaken(const base::Error& error) {
  return error.code == overtaken_code() || error.code == bolt::Errc::kBusy || error.code == std::errc::device_or_resource_busy;
}

base::Result<> Source::scan(Bucket bucket, const RowVisitor& visit) {
  auto scanned = do_scan(bucket, [&](const Row& row) -> base::Result<> {
    if (progress_) progress_->add(row.key.size() + row.value.size());
    return visit(row);
  });
  if (!scanned && !is_enough(scanned.error())) return scanned;
  return bucket == Bucket::kKey ? check_no_row_removed() : base::Result<>();
}

base::Result<> Source::scan_rows_from(base::BytesView first, const RowVisitor& visit) {
  auto scanned = do_scan_rows(first, [&](const Row& row) -> base::Result<> {
    if (progress_) progress_->add(row.key.size() + row.value.size());
    return visit(row);
  });
  if (!scanned && !is_enough(scanned.error())) return scanned;
  return check_no_row_removed();
}

base::Result<> Source::find_rows(std::span<const mvcc::Revision> wanted, const RowVisitor& visit) {
  // After this many other rows, a new search from the root is quicker than reading on.
  constexpr int kMostPassed = 64;
  while (!wanted.empty()) {
    const std::size_t before = wanted.size();
    int passed = 0;
    base::Result<> visited;
    const base::Result<> scanned = do_scan_rows(mvcc::RowKeyBytes(wanted.front(), false), [&](const Row& row) -> base::Result<> {
      if (progress_) progress_->add(row.key.size() + row.value.size());
      if (row.key != mvcc::RowKeyBytes(wanted.front(), false).view() || !row.intact) return ++passed < kMostPassed ? base::Result<>() : enough();
      passed = 0;
      wanted = wanted.subspan(1);
      visited = visit(row);
      return visited && !wanted.empty() ? base::Result<>() : enough();
    });
    if (!visited) return is_enough(visited.error()) ? base::Result<>() : visited;
    if (!scanned && !is_enough(scanned.error())) return scanned;
    if (wanted.size() < before) continue;
    ETCDPP_TRY(check_no_row_removed());
    return base::Error(backend::Errc::kDamaged, path() + ": the tree does not lead to the row of revision " + revision_text(wanted.front()));
  }
  return {};
}

void Source::show(base::ProgressBar& progress, const std::string& what) {
  progress_ = &progress;
  const auto seen = facts();
  progress.begin(what, seen ? seen->pages * seen->page_size : 0);
}

base::Result<std::string> find_database(base::Env& env, const std::string& path) {
  if (!env.exists(path)) return base::errno_error(ENOENT, path);
  if (!env.list(path)) return path;  // it is a file, not a directory
  const base::DataPaths in_data_dir(path), in_member_dir = base::DataPaths::of_member_dir(path);
  for (const std::string& file : {in_data_dir.database(), in_member_dir.database(), path + "/" + base::DataPaths::kDatabase,
                                  in_data_dir.etcd_database(), in_member_dir.etcd_database(), path + "/" + base::DataPaths::kEtcdDatabase})
    if (env.exists(file)) return file;
  return base::errno_error(ENOENT, path + ": the directory contains no database (member/etcdpp/data.lmdb or member/snap/db)");
}

base::Result<std::optional<Engine>> detect_engine(base::Env& env, const std::string& path) {
  constexpr std::uint32_t kOwnMagic = 0xBEEFC0DE, kBoltMagic = 0xED0CDAED;
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(const std::uint64_t size, file->size());
  // The second meta page follows the first after one page, whose size is not known.
  for (std::uint64_t at = 0; at <= (16u << 20) && at < size; at = at == 0 ? 512 : at * 2) {
    char bytes[20];
    ETCDPP_ASSIGN(const std::size_t got, file->read_at(at, bytes, sizeof bytes));
    std::uint32_t magic;
    std::memcpy(&magic, bytes + 16, 4);
    if (got == sizeof bytes && magic == kOwnMagic) return std::optional(Engine::kOwn);
    if (got == sizeof bytes && magic == kBoltMagic) return std::optional(Engine::kBbolt);
  }
  // In both formats, a page begins with its own number. The kind of the page follows at different positions.
  constexpr std::uint64_t kPageSize = 4096, kLooked = 256;
  std::uint64_t own = 0, bolt = 0;
  for (std::uint64_t number = 2; number < size / kPageSize && number < kLooked; ++number) {
    char head[16];
    ETCDPP_ASSIGN(const std::size_t got, file->read_at(number * kPageSize, head, sizeof head));
    if (got != sizeof head || base::get_le64(head) != number) continue;
    std::uint16_t first, second;
    std::memcpy(&first, head + 8, 2);
    std::memcpy(&second, head + 10, 2);
    if (first == 1 || first == 2) {
      ++bolt;
    } else if (first == 0 && (second & 7) != 0) {
      ++own;
    }
  }
  if (own == 0 && bolt == 0) return std::optional<Engine>();
  return std::optional(own > bolt ? Engine::kOwn : Engine::kBbolt);
}

base::Result<SalvageOutcome> salvage(base::Env& env, const std::string& path, Engine engine, const SavedRowVisitor& visit) {
  const CommitWatch watch(env, path);
  const auto lost = find_lost_commit(env, path);
  auto outcome = lost ? salvage_older_commit(env, path, engine, *lost, visit) : salvage_newest_commit(env, path, engine, visit);
  ETCDPP_TRY(watch.check());
  return outcome;
}

base::Result<> find_earlier_trees(base::Env& env, const std::string& path, Engine engine, std::int64_t compacted, const EarlierTreeVisitor& visit) {
  return engine == Engine::kOwn ? find_earlier_trees_own(env, path, compacted, visit) : find_earlier_trees_bolt(env, path, compacted, visit);
}

}  // namespace etcdpp::inspect::database
