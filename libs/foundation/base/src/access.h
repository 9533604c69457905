#pragma once

#include <string>

#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// Implements PosixEnv::check_access(). See Env.
Result<> check_posix_access(const std::string& path);

}  // namespace etcdpp::base
