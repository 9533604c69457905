#pragma once

#include <cstdint>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// The last entry that a database contains.
struct DatabasePosition {
  std::uint64_t index = 0, term = 0;
};

/// Reads the position from the pages of the member's database, without opening it. Both numbers are 0 if there is no
/// database. Errors: those of backend::DatabaseFile.
base::Result<DatabasePosition> read_database_position(base::Env& env, const std::string& data_dir);

}  // namespace etcdpp::server
