#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/recovery/restore.h>

#include "cli/flags.h"
#include "system/failure.h"

namespace etcdpp::ctl {

class Session;

/// What `snapshot restore` and `restore` have in common: the flags that describe the new member and its directory.
std::vector<FlagSpec> restore_flags();

/// Fails unless --write-out is simple, table or json. Call it before anything is written.
Outcome<> check_report_format(const Session& session);

/// Everything but the snapshot, which the caller adds. `clock` must outlive the result.
Outcome<recovery::RestoreOptions> read_restore_flags(const Session& session, const base::Clock& clock);

}  // namespace etcdpp::ctl
