#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/config/go_numbers.h>

namespace etcdpp::config {

std::string_view trimmed(std::string_view text);

}  // namespace etcdpp::config
