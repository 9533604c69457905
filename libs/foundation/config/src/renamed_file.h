#pragma once

#include <string>

namespace etcdpp::config {

/// If the regular file of `descriptor` is no longer at `path`, as after logrotate, this opens or creates `path` for
/// appending, and replaces the descriptor. It returns whether it has. If that fails, the old file stays in use.
bool follow_rename(int& descriptor, const std::string& path);

}  // namespace etcdpp::config
