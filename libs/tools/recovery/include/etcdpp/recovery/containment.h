#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>

namespace etcdpp::recovery {

/// Whether one database has passed through the last state of another. `etcdppctl recover` asks this about histories
/// that no entry connects (lineage.h).
enum class Containment {
  /// At the last revision of the earlier database, both have the same keys, with the same values and revisions.
  kContained,
  /// They differ at that revision, or the later one has not reached it.
  kDifferent,
  /// The later one has compacted that revision.
  kUnknown,
};

/// Compares two sound databases, of etcd or etcdpp. They are only read.
/// Memory: the names of the keys of one database. Threads: one. Errors: those of inspect, and mvcc's for a bad row.
base::Result<Containment> containment(base::Env& env, const std::string& later, const std::string& earlier,
                                      base::ProgressBar& progress);

}  // namespace etcdpp::recovery
