#pragma once

#include <string>

#include "reports/top_usage.h"

namespace etcdpp::ctl {

/// The object `usage` of `top -w json`. Names and prefixes are escaped as in the tables, so no byte is lost, and
/// `jq -r` prints nothing that controls a terminal.
std::string usage_json(const TopUsage& shown);

}  // namespace etcdpp::ctl
