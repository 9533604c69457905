#pragma once

#include <optional>
#include <string>

#include <etcdpp/base/progress_bar.h>
#include <etcdpp/recovery/restore.h>

#include "past_sources.h"

namespace etcdpp::ctl {

// A script may run the same restore on each machine, and start each member at once. The first members then archive a
// new timeline before the last one is restored. That member must get their term instead of a higher one. If it cannot,
// its restore must fail, because it would wait for peers that belong to another cluster.

/// What the command line says about the term.
enum class TermWish {
  kNone,
  /// --term has set RestoreOptions::term.
  kGiven,
  /// The command has the form that releases up to 0.2.0 printed, after restoring the first member in term 1.
  kMaybeFirst,
};

/// How a restore relates to a cluster that waits for its member.
struct UnfinishedRestore {
  /// The term with which the member completes that cluster. If it is empty, the restore must fail.
  std::optional<raft::Term> term;
  /// Whole sentences that tell the operator so.
  std::string explanation;
};

/// Looks for the newest timeline of a cluster that was restored with the same membership flags, and in which this
/// member has never run. Returns nothing if `options` can be used as they are. Unless it is given, their term is the
/// one for a new cluster. It may replay that timeline and make a trial copy of the database, both in `scratch`.
base::Result<std::optional<UnfinishedRestore>> find_unfinished_restore(PastSources& sources,
                                                                       const recovery::RestoreOptions& options,
                                                                       TermWish wish, const std::string& scratch,
                                                                       base::ProgressBar& progress);

}  // namespace etcdpp::ctl
