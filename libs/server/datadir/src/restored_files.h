#pragma once

#include <etcdpp/base/result.h>
#include <etcdpp/datadir/bootstrap.h>

namespace etcdpp::server {

/// Returns whether the WAL and the database are as `snapshot restore` of etcdppctl or etcdutl has written them. If so,
/// it renames an earlier member's database, and updates its promises file. If that member had the same id, the WAL is
/// marked as incomplete, and the server must not vote with the old cluster (peering/restore_guard.h).
base::Result<bool> adopt_restored_files(const BootstrapOptions& options);

}  // namespace etcdpp::server
