#pragma once

#include <optional>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/datadir/bootstrap.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/repair/start_checks.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

/// How a start compares the WAL with the promises file (repair/promises.h), and updates that file.

inline repair::StartChecks start_checks(const BootstrapOptions& options) {
  return {options.env, options.config.effective_data_dir(), options.config.wal_dir};
}

/// Refuses the files of a member that is known to have lost entries, unless a floor covers the loss or the operator
/// has accepted it.
base::Result<> check_known_loss(const BootstrapOptions& options, const std::optional<repair::Promises>& stored);

/// Refuses a WAL that has lost its newest segment. Call it before the WAL is opened, which may begin a segment.
base::Result<> check_segment(const BootstrapOptions& options, const repair::Promises& promises);
/// Refuses a WAL that has lost a term or a vote. If the operator has accepted losses or has `restored` the files,
/// the WAL gets both again.
base::Result<> check_hard_state(const BootstrapOptions& options, const repair::Promises& promises, bool restored,
                                wal::Wal& log, raft::HardState& state);

/// Stores the current term, vote, segment and members of `boot`, and leaves the file open in Bootstrapped::promises.
base::Result<> record_promises(const BootstrapOptions& options, repair::Promises promises, Bootstrapped& boot);

}  // namespace etcdpp::server
