#pragma once

#include <system_error>

namespace etcdpp::config {

/// Why a configuration is refused. The code is the kind of error. The context is a message for the operator, with
/// etcd's wording wherever tools depend on the text.
enum class Errc {
  kInvalidUrl = 1,
  kInvalidInitialCluster,
  kInvalidFlag,
  kInvalidFile,
  kInvalidFeatureGate,
  kInvalidConfig,
  kNotSupportedYet,
  kLogOutput,
};

std::error_code make_error_code(Errc);

}  // namespace etcdpp::config

template <>
struct std::is_error_code_enum<etcdpp::config::Errc> : std::true_type {};
