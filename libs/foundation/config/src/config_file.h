#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

#include "idle_settings.h"
#include "old_flags.h"

namespace etcdpp::config {

/// Reads the text of a `--config-file` into `config`. The text is YAML, which includes JSON. The keys are the names of
/// flags. Durations are integers in nanoseconds. Keys that etcd lacks also take the syntax of their flags.
/// The error names the key. Keys that etcd ignores go to `idle`.
/// The keys of old flags go to `old`, and the names of the other flags that the file sets go to `given`.
base::Result<> read_config_file(std::string_view text, Config& config, std::vector<OldSetting>& old, std::set<std::string>& given,
                                std::vector<IdleSetting>& idle);

}  // namespace etcdpp::config
