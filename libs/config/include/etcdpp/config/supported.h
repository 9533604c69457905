#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::config {

/// Returns kNotSupportedYet for a setting that etcdpp does not support yet and cannot safely ignore. The context names
/// the flag and its value. Settings for a new cluster (its members, discovery) are checked
/// when the cluster is created, because a member that has a log ignores them.
base::Result<> check_supported(const Config& config);

/// The flags that are set but have no effect, because they belong to features that are off or that etcdpp does not
/// have. The daemon names them in a warning and starts.
std::vector<std::string> settings_without_effect(const Config& config);

}  // namespace etcdpp::config
