#pragma once

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/result.h>
#include <etcdpp/datadir/bootstrap.h>
#include <etcdpp/repair/promises.h>

namespace etcdpp::server {

/// Completes the repair that Promises::underway records: it moves the damaged files away, and creates a new WAL if
/// needed. An ordinary start follows. After a crash or a power loss at any point, the next call continues the work.
base::Result<> finish_repair(const BootstrapOptions& options, const backend::Options& database,
                             repair::PromiseFile& file);

}  // namespace etcdpp::server
