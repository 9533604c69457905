#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::inspect::log {

/// The files of one log: those of a directory in order, or files that were named one by one.
struct LogFiles {
  std::string name;
  std::vector<std::string> files;
  /// "between A and B" if sequence numbers are missing.
  std::string missing;
  /// All segments of the directory belong to the log, not only some that were named.
  bool whole_directory = false;
  /// Other files of the log in the directory: copies that a repair has kept, and segments that were being prepared.
  std::vector<std::string> kept_copies;
  std::vector<std::string> in_preparation;
  /// `member/snap` beside the log, if the path was a data directory that has it.
  std::string snap_directory;

  /// Whether the log begins with its very first segment.
  bool from_first() const;
};

/// Finds the logs that the paths mean. A path is a data directory, its `member` directory, a log directory, or a file.
/// Consecutive segments of one directory (`*.wal`) form one log.
base::Result<std::vector<LogFiles>> find_logs(base::Env& env, std::span<const std::string> paths);

}  // namespace etcdpp::inspect::log
