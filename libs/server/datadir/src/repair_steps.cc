#include "repair_steps.h"

#include <algorithm>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/repair/set_aside.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/small_buckets.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/remains.h>
#include <etcdpp/wal/snapshot_file.h>

#include "directory_lock.h"

namespace etcdpp::server {

namespace {

using repair::Method;

/// Writes a snapshot marker at the database's index to the new WAL, and then the old WAL's later entries.
base::Result<> copy_wal_tail(const BootstrapOptions& o, const repair::Promises& promises, const std::string& old_log,
                             backend::Backend& database, wal::Wal& log) {
  const raft::Index applied = database.opened().consistent_index;
  ETCDPP_ASSIGN(const wal::Remains old, wal::read_remains(o.env, old_log, applied));
  if (!old.rest)
    return base::Error(wal::Errc::kLogEndsEarly, old_log + " no longer has the entries after the database");
  ETCDPP_ASSIGN(const Membership membership,
                load_membership([&](backend::Bucket bucket, const backend::RowVisitor& visit) {
                  return database.scan_bucket(bucket, visit);
                }));
  raft::Snapshot snapshot;
  snapshot.metadata.index = applied;
  snapshot.metadata.term = database.opened().term;
  snapshot.metadata.conf_state = membership.conf_state();
  snapshot.data = store_document(membership);
  ETCDPP_TRY(wal::write_snapshot_file(o.env, o.config.snap_dir(), snapshot));
  ETCDPP_TRY(log.append_snapshot({applied, snapshot.metadata.term, snapshot.metadata.conf_state}));
  ETCDPP_TRY(log.append({promises.term, promises.vote, applied}, {}));
  return log.append({promises.term, promises.vote, std::max(applied, old.hard_state.commit)}, *old.rest);
}

/// The WAL is renamed into place when complete. The database is opened first, because its format keeps older releases
/// from starting on that WAL.
base::Result<> create_new_wal(const BootstrapOptions& o, const backend::Options& database,
                              const repair::Promises& promises, const repair::SetAside& aside) {
  ETCDPP_ASSERT(promises.underway->is_set_aside, "the old WAL is moved away before a new one is created");
  ETCDPP_ASSIGN(const auto opened, backend::Backend::open(database));
  const std::string directory = o.config.effective_wal_dir(), unfinished = directory + "/repair.tmp";
  ETCDPP_TRY(o.env.remove_tree(unfinished));
  if (!wal::exists(o.env, directory)) {
    const wal::Options options{.segment_size = o.wal.segment_size};
    ETCDPP_ASSIGN(const auto log,
                  wal::Wal::create(o.env, unfinished, {promises.member_id, promises.cluster_id}, options));
    if (promises.underway->method == Method::kRewriteLog)
      ETCDPP_TRY(copy_wal_tail(o, promises, aside.log_directory(), *opened, *log));
    ETCDPP_TRY(log->close());
    const std::string name = "/" + wal::segment_name({0, 0});
    ETCDPP_TRY(o.env.rename(unfinished + name, directory + name));
    ETCDPP_TRY(o.env.sync_directory(directory));
    ETCDPP_TRY(o.env.remove_tree(unfinished));
  }
  return o.env.sync_directory(directory);
}

}  // namespace

base::Result<> finish_repair(const BootstrapOptions& options, const backend::Options& database,
                             repair::PromiseFile& file) {
  ETCDPP_ASSERT(file.promises() && file.promises()->underway, "a repair is recorded before any file is moved");
  repair::Promises promises = *file.promises();
  const Method method = promises.underway->method;
  const std::string data_dir = options.config.effective_data_dir();
  if (promises.wal_dir != options.config.wal_dir ||
      (!promises.wal_dir.empty() && !options.env.exists(promises.wal_dir)))
    return base::Error(Errc::kBadDataDirectory,
                       "a repair has begun with --wal-dir=" + base::shell_word(promises.wal_dir) +
                           "; start with that flag, and with the disk of the WAL mounted");
  const repair::SetAside aside(options.env, data_dir, options.config.wal_dir, promises.underway->directory);
  {
    ETCDPP_ASSIGN(const auto lock, lock_directory(options.env, data_dir));
    // The process that recorded this step may have ended before both copies were durable.
    ETCDPP_TRY(file.write(promises));
    if (!promises.underway->is_set_aside) {
      ETCDPP_FAILPOINT("repairBeforeSetAside");
      if (method != Method::kReplay) ETCDPP_TRY(aside.log());
      if (method != Method::kRewriteLog) ETCDPP_TRY(aside.database());
      promises.underway->is_set_aside = true;
      ETCDPP_TRY(file.write(promises));
    }
  }
  ETCDPP_FAILPOINT("repairAfterSetAside");
  if (method != Method::kReplay) {
    ETCDPP_TRY(create_new_wal(options, database, promises, aside));
    promises.segment = 0;
    promises.log_has_history = method == Method::kRefill;
  }
  if (method == Method::kRefill) {
    // From now on, the floor prevents a second vote in the old terms.
    promises.term = 0;
    promises.vote = raft::kNone;
  }
  promises.underway.reset();
  return file.write(std::move(promises));
}

}  // namespace etcdpp::server
