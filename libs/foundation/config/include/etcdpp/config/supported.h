#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::config {

/// Always succeeds, because etcdpp refuses no setting of etcd. It remains for programs that call it.
base::Result<> check_supported(const Config& config);

/// The flags that differ from their defaults but have no effect, such as those about the runtime of Go, and those of a
/// feature that is off. The daemon starts, with a warning for each.
std::vector<std::string> settings_without_effect(const Config& config);

}  // namespace etcdpp::config
