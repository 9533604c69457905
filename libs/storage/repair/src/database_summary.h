#pragma once

#include <cstdint>
#include <string>

#include <etcdpp/backend/database_file.h>
#include <etcdpp/repair/start_checks.h>

namespace etcdpp::repair {

/// What a few pages of a database tell, without verifying the rest.
struct DatabaseSummary : DatabasePosition {
  bool exists = false;
  std::uint64_t bytes = 0;
  backend::DatabaseFile::Identity identity{};
  /// A row or a page of this summary is corrupt or cannot be read.
  bool unreadable = false;
};

/// After an error, `summary` has what was read before it. A row with a wrong checksum only sets `unreadable`.
base::Result<> read_summary(base::Env& env, const std::string& path, DatabaseSummary& summary);

}  // namespace etcdpp::repair
