#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::config {

/// What a log or a page may show of the value of a flag: passwords become "***", also within URLs. `flag` may have its
/// dashes, or be a variable of the environment that belongs to no flag.
std::string without_password(std::string_view flag, std::string_view value);
/// The same for the words of a command line.
std::vector<std::string> without_passwords(const std::vector<std::string>& words);

}  // namespace etcdpp::config
