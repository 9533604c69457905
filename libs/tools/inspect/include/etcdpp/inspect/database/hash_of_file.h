#pragma once

#include <cstdint>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/compaction_hashes.h>

namespace etcdpp::inspect::database {

/// Computes from a database what HashKV answers: the hash of all keys up to `revision`. 0 means the newest revision. The path is
/// a data directory, a database or a saved snapshot, of etcdpp or etcd. `etcdppctl hashkv` shows the result.
///
/// The file is only read, and no lock is taken. If a member is running, the hash is that of one commit.
/// Threads: one. Errors: mvcc::Errc::kCompacted and kFutureRevision, those of Source, and io_error if rows are damaged.
base::Result<mvcc::KeyValueHash> hash_of_file(base::Env& env, const std::string& path, std::int64_t revision, base::ProgressBar& progress);

}  // namespace etcdpp::inspect::database
