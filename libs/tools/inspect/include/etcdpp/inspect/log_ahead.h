#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::inspect::database {

/// What the log of a data directory has beyond its database. Deprecated: log_rest.h tells more.
struct LogAhead {
  std::string data_directory;
  /// The last entry that the database has applied.
  std::uint64_t database_index = 0;
  /// The last entry that changes something, or the index of a snapshot marker if that is greater.
  std::uint64_t log_index = 0;
  /// The number of entries after `database_index` that ask for a change. Not all of them need to be committed.
  std::uint64_t writes = 0;
};

/// Compares a database with the log in `member/wal` beside it. `path` is as for open_source(). There is no result if
/// the log is not ahead, or if it or the index of the database cannot be read. Threads: one.
base::Result<std::optional<LogAhead>> find_log_ahead(base::Env& env, const std::string& path);

}  // namespace etcdpp::inspect::database
