#pragma once

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/result.h>
#include <etcdpp/datadir/bootstrap.h>
#include <etcdpp/repair/promises.h>

namespace etcdpp::server {

/// Does the work on the files of the repair that the promises name as under way: it sets the old files aside, and
/// begins a new log. An ordinary start follows. The process can be killed at any time, even by a power loss; the next
/// call goes on.
base::Result<> finish_repair(const BootstrapOptions& options, const backend::Options& database,
                             repair::PromiseFile& file);

}  // namespace etcdpp::server
