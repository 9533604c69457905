#pragma once

#include <functional>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/recovery/choice.h>

namespace etcdpp::recovery {

/// Receives one entry. If it returns an error, visit_entries() ends with that error.
using EntryVisitor = std::function<base::Result<>(const raft::Entry& entry)>;

/// Visits the entries of `part` in order, reading them from `log`. An index can occur several times in a log; the entry with the
/// latest term counts. `progress` counts the bytes.
/// Threads: one. Memory: the largest entry. Errors: those of inspect and of the system; kNoData if an entry that the survey has seen
/// cannot be read any more.
base::Result<> visit_entries(base::Env& env, const LogFacts& log, const LogPart& part, base::ProgressBar& progress, const EntryVisitor& visit);

}  // namespace etcdpp::recovery
