#pragma once

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

#include "database_paths.h"

namespace etcdpp::backend {

/// Gives the complete database `from` the name of `to`, which it replaces, and makes that durable. A crash leaves one of
/// the two under the name of `to`.
base::Result<> install_database(base::Env& env, const DatabasePaths& from, const DatabasePaths& to);

}  // namespace etcdpp::backend
