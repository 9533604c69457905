#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "yaml_document.h"

namespace etcdpp::config {

/// Sets the kind and the value of a scalar from what is written, by the rules of YAML 1.1 as Go has them. `tag` may be
/// empty, and `plain` says that there were no quotes. The result is what is wrong, if anything.
std::optional<std::string> resolve_scalar(std::string_view tag, bool plain, YamlValue& scalar);

}  // namespace etcdpp::config
