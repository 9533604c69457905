#pragma once

#include <etcdpp/base/result.h>
#include <etcdpp/datadir/bootstrap.h>

namespace etcdpp::server {

/// Returns whether the WAL and the database are as `snapshot restore` of etcdppctl or etcdutl has written them. If so,
/// it deals with what an earlier member has left beside them. The WAL is then fenced if that member had the same id,
/// and the owner of the member must keep it from voting with the old cluster (peering/restore_guard.h).
base::Result<bool> adopt_restored_files(const BootstrapOptions& options);

}  // namespace etcdpp::server
