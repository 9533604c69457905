#pragma once

#include "cli/command.h"
#include "stores/past_sources.h"

namespace etcdpp::ctl {

class Session;

/// Lists the arguments of a command of the group `archive`. Only archives count.
Outcome<PastSources> open_named_archives(const Session& session, bool may_be_empty, base::ProgressBar& progress);

Command archive_verify_command();

}  // namespace etcdpp::ctl
