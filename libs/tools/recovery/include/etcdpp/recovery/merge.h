#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/recovery/choice.h>

namespace etcdpp::recovery {

/// What merge_databases() has done, in whole sentences. They may contain any bytes of keys.
struct MergeReport {
  /// Which other databases supplied rows.
  std::vector<std::string> sources{};
  /// What is or may be missing or wrong. It is empty if the database is restored in full.
  std::vector<std::string> losses{};
};

/// Writes the damaged database of `choice` into the new snapshot file `to`, and takes its unreadable rows from the
/// other databases of the same history, which may be damaged too. Those of diverged members are not used.
///
/// A row of a key must have the same revision, and must have survived the compaction of the chosen database. Users,
/// leases and all other rows must come from a database with the same applied index. If the chosen database cannot be
/// completed, but an older one that the log continues can, `choice` is changed to begin with that one.
///
/// Disk space: a salvaged copy of each database, in files whose names begin with `to`; an error may leave them behind.
/// Memory: the key and some numbers for each row of each database, and the buckets other than `key`. Threads: one.
/// Errors: those of salvaging the chosen database, and those of the system.
base::Result<MergeReport> merge_databases(base::Env& env, const std::vector<MemberFiles>& members, Choice& choice,
                                          const std::string& to, base::ProgressBar& progress);

}  // namespace etcdpp::recovery
