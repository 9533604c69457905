#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/wal/record.h>

namespace etcdpp::inspect::log {

/// How a log ends, and the reason in words, with file and byte.
struct LogEnd {
  Ending ending = Ending::kIntact;
  std::string text;
  /// Whether zeros follow the last record. A member preallocates each segment, so the one that it writes to ends in zeros.
  bool zeros_follow = false;
};

/// The data of the record is valid only during the call. If the visitor returns an error, the reading ends with that error.
using RecordVisitor = std::function<base::Result<>(const wal::Record& record)>;

/// Visits the records of a log for a program that wants to use them, not to show them (`etcdppctl recover`).
///
/// Only records with a correct checksum are visited, in the order of the log, including those after damage. Data after the end
/// of the log, which a starting member would not read, is left out; salvage() can rescue it. Entries that were overwritten
/// come before those that replaced them. `path` is a data directory or a log directory. It is only read, and not locked.
/// Threads: one. Errors: those of the system, and wal::Errc::kFileNotFound if there is no log.
base::Result<LogEnd> read_records(base::Env& env, const std::string& path, const DumpHooks& hooks, const RecordVisitor& visit);

/// The oldest version of etcd that can read the log, as 100 * major + minor (306 for 3.6). Only the entries after the newest
/// snapshot marker count, because a starting member reads only those. The arguments and errors are those of read_records().
base::Result<unsigned> version_for_log(base::Env& env, const std::string& path);
/// With `behind`, the entries above that index count, wherever the markers are.
base::Result<unsigned> version_for_log(base::Env& env, const std::string& path, std::optional<std::uint64_t> behind);

}  // namespace etcdpp::inspect::log
