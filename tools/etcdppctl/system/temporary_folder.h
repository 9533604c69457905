#pragma once

#include <unistd.h>

#include <cstdlib>
#include <string>

namespace etcdpp::ctl {

/// How the names of this process's working files in TMPDIR begin.
inline std::string own_temporary_path() {
  const char* const named = std::getenv("TMPDIR");
  return std::string(named != nullptr && *named != '\0' ? named : "/tmp") + "/etcdppctl-" + std::to_string(::getpid());
}

}  // namespace etcdpp::ctl
