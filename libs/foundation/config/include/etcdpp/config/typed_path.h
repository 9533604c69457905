#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::config {

/// Returns a warning if `flag` (without dashes) of etcdppd or etcdppctl takes a path, and `value` begins with `~`. No
/// shell expands that in `--flag=~/x`, in a unit file or in the configuration file.
std::optional<std::string> unexpanded_tilde(std::string_view flag, std::string_view value);

}  // namespace etcdpp::config
