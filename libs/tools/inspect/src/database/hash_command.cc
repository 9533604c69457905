#include <etcdpp/base/crc32c.h>
#include <etcdpp/inspect/database/hash_of_file.h>
#include <etcdpp/mvcc/hashed_rows.h>

#include "quiet_run.h"
#include "rebuilt_index.h"

namespace etcdpp::inspect::database {

namespace {

base::Result<mvcc::KeyValueHash> hash_key_values(Context& context, Source& source, const RebuiltIndex& rebuilt, std::int64_t asked) {
  ETCDPP_ASSIGN(std::int64_t revision, resolve_revision(asked, rebuilt.revision, rebuilt.marks));
  if (asked < 0) revision = asked;  // as for a member: no row is that old
  const mvcc::IndexRoot root = rebuilt.index.current();
  constexpr auto kTombstones = mvcc::IndexRoot::Tombstones::kLeaveOut;
  mvcc::RowHash hash(rebuilt.marks.in_force(), revision, !root.keeps_any(revision, kTombstones));
  source.show(context.progress, "hashing");
  ETCDPP_TRY(source.scan(Bucket::kKey, [&](const Row& row) -> base::Result<> {
    const auto at = mvcc::decode_row_key(row.key);
    if (!row.intact || !at) return {};
    if (mvcc::is_hashed(hash, root, *at, row.value).value_or(false)) hash.add(row.key, row.value);
    return {};
  }));
  return hash.result();
}

// The hash of all buckets. With `maintenance`, it is that of Maintenance.Hash, which leaves out what differs between
// members that agree. Otherwise, it is that of `etcdutl snapshot status`.
base::Result<std::uint32_t> hash_all(Source& source, bool maintenance) {
  std::uint32_t crc = 0;
  ETCDPP_ASSIGN(const auto buckets, source.buckets());
  for (const Bucket bucket : buckets) {
    crc = base::crc32c(crc, backend::bucket_name(bucket));
    ETCDPP_TRY(source.scan(bucket, [&](const Row& row) -> base::Result<> {
      namespace meta_key = backend::meta_key;
      if (maintenance && bucket == Bucket::kMeta &&
          (row.key == meta_key::kTerm || row.key == meta_key::kConsistentIndex || row.key == meta_key::kStorageVersion))
        return {};
      crc = base::crc32c(base::crc32c(crc, row.key), row.value);
      return {};
    }));
  }
  return crc;
}

}  // namespace

base::Result<mvcc::KeyValueHash> hash_of_file(base::Env& env, const std::string& path, std::int64_t revision, base::ProgressBar& progress) {
  Options options = options_for(path);
  options.revision = revision;
  QuietRun run(env, options, progress);
  Context& context = run.context;
  ETCDPP_ASSIGN(const auto source, context.open_only(path));
  ETCDPP_ASSIGN(const RebuiltIndex rebuilt, rebuild_index(context, *source));
  ETCDPP_ASSIGN(const mvcc::KeyValueHash hash, hash_key_values(context, *source, rebuilt, revision));
  if (context.bad_checksums + context.undecodable > 0)
    return base::Error(std::make_error_code(std::errc::io_error), path + " has damaged rows, which `mvccdump verify` lists");
  return hash;
}

base::Result<Exit> hash_command(Context& context) {
  ETCDPP_ASSIGN(const auto source, context.open(context.options.path));
  ETCDPP_ASSIGN(const RebuiltIndex rebuilt, rebuild_index(context, *source));
  ETCDPP_ASSIGN(const mvcc::KeyValueHash hash, hash_key_values(context, *source, rebuilt, context.options.revision));
  ETCDPP_ASSIGN(const std::uint32_t maintenance, hash_all(*source, true));
  ETCDPP_ASSIGN(const std::uint32_t status, hash_all(*source, false));
  context.printer.print_list({{"hash", std::uint64_t{hash.hash}},
                              {"compact_revision", hash.compact_revision},
                              {"hash_revision", hash.revision},
                              {"revision", rebuilt.revision},
                              {"database_hash", std::uint64_t{maintenance}},
                              {"snapshot_hash", std::uint64_t{status}}});
  return Exit::kFine;
}

}  // namespace etcdpp::inspect::database
