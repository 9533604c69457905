#pragma once

#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// Implements --memory-mlock. From now on, memory of this process is never swapped out, and pages of files stay in
/// memory after they were read once. Call it before the database is opened, because the kernel then also applies it to
/// later maps. It fails if the limit of locked memory leaves no room for a database.
base::Result<> lock_memory();

}  // namespace etcdpp::server
