#pragma once

#include <string>
#include <system_error>

namespace etcdpp::config {

/// Tells the operator what to do if the system refuses a write into `directory` with this error. The text begins with
/// "; ", and is empty for errors that say nothing about the place.
std::string advice_for_writing(std::error_code error, const std::string& directory);
/// The same text without "; ", for base::Error::next_step.
std::string next_step_for_writing(std::error_code error, const std::string& directory);

}  // namespace etcdpp::config
