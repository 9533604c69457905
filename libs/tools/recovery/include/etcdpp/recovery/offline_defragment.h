#pragma once

#include <string>

#include <etcdpp/backend/defragment.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/recovery/snapshot_file.h>

namespace etcdpp::recovery {

/// Copies the database of a member that does not run into a new file without free space, which replaces the old one.
/// `etcdppctl defrag --data-dir` does this; a running member does the same at the call Defragment. The database may be
/// etcdpp's or etcd's, and keeps its format.
///
/// After a crash at any step, either the old or the new database is there, and it is complete. For a while, the disk needs room for
/// both. Threads: one, which must not be a server's. Errors: backend::Errc::kLocked if etcdppd runs there, kRunning if etcd does,
/// kNoSpace, and those of the database and of the system.
base::Result<backend::Defragmented> offline_defragment(base::Env& env, const base::Clock& clock, const std::string& data_dir, const Progress& progress = {});

}  // namespace etcdpp::recovery
