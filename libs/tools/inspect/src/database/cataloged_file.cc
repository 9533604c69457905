#include <etcdpp/inspect/database/cataloged_file.h>

#include <algorithm>

#include <leasepb/lease.pb.h>

#include "key_rows.h"
#include "message_parse.h"
#include "quiet_run.h"

namespace etcdpp::inspect::database {

base::Result<CatalogedFile> CatalogedFile::open(base::Env& env, const std::string& path, base::BytesView prefix,
                                                base::ProgressBar& progress) {
  QuietRun run(env, options_for(path), progress);
  ETCDPP_ASSIGN(auto opened, run.context.open_only(path, {Bucket::kLease}));
  ETCDPP_ASSIGN(const CompactionMarks marks, read_compaction_marks(*opened));
  ETCDPP_ASSIGN(const FileFacts facts, opened->facts());
  // Source::show() would keep the bar, which does not live as long as the source.
  progress.begin("reading the keys", facts.pages * facts.page_size);
  KeyCatalog::Builder builder;
  std::int64_t newest = 0;
  ETCDPP_TRY(scan_key_rows(run.context, *opened, [&](const KeyRow& found) -> base::Result<> {
    const std::size_t bytes = found.row.key.size() + found.row.value.size();
    progress.add(bytes);
    newest = found.at.revision.main;
    // `snapshot restore --bump-revision` writes a row without a key.
    if (!found.row.value.empty() && found.kv.key.starts_with(prefix)) builder.add(found.kv.key, found.at, bytes);
    return {};
  }));
  ETCDPP_ASSIGN(const std::int64_t revision, resolve_revision(0, newest, marks));
  return CatalogedFile{std::move(opened), builder.finish(revision, std::max<std::int64_t>(marks.in_force(), 0)),
                       run.context.bad_checksums + run.context.undecodable};
}

base::Result<base::Bytes> CatalogedFile::row(const KeyCatalog::Change& put) const {
  const mvcc::Revision wanted{put.main, put.sub};
  base::Bytes bytes;
  ETCDPP_TRY(source->find_rows({&wanted, 1}, [&](const Row& found) -> base::Result<> {
    bytes = found.value;
    return {};
  }));
  return bytes;
}

base::Result<std::optional<std::int64_t>> CatalogedFile::granted_seconds(std::int64_t lease) const {
  std::optional<std::int64_t> seconds;
  ETCDPP_TRY(source->scan(Bucket::kLease, [&](const Row& found) -> base::Result<> {
    if (found.key.size() != 8 || base::get_be64(found.key.data()) != static_cast<std::uint64_t>(lease)) return {};
    if (leasepb::Lease granted; parse(found.value, granted)) seconds = granted.ttl();
    return enough();
  }));
  return seconds;
}

}  // namespace etcdpp::inspect::database
