#pragma once

#include "cli/command.h"

namespace etcdpp::ctl {

/// The name of a shadow, unless `shadow add` is given another.
inline constexpr const char* kDefaultShadowName = "shadow";

/// The group `shadow`, for a learner that runs beside a production cluster (docs/operations/shadow.md).
Command shadow_commands();
Command shadow_add_command();

}  // namespace etcdpp::ctl
