#pragma once

#include "cli/command.h"

namespace etcdpp::ctl {

/// The group `shadow`, for a learner that runs beside a production cluster (docs/operations/shadow.md).
Command shadow_commands();
Command shadow_add_command();

}  // namespace etcdpp::ctl
