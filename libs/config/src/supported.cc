#include <etcdpp/config/supported.h>

#include <string_view>

#include <etcdpp/config/errc.h>

#include "flag_table.h"

namespace etcdpp::config {

namespace {

// The settings that this build does not support, and on which an operator relies. When a setting is implemented, it is
// removed from this list.
constexpr std::string_view kNotYet[] = {
    "socket-reuse-port", "enable-log-rotation",
};

// The settings of features that are off or do not exist. etcd would not use them either, or nobody relies on them. The
// member starts, and names them in one warning.
constexpr std::string_view kWithoutEffect[] = {
    // The times of peer connections are fixed.
    "raft-read-timeout", "raft-write-timeout", "downgrade-check-time",
    // Authentication cannot be enabled.
    "auth-token", "auth-token-ttl",
    // They show the internals of a Go program.
    "enable-pprof", "enable-distributed-tracing",
};

bool is_changed(std::string_view name, const Config& config) {
  static const Config defaults;
  const Flag& flag = *find_flag(name);
  return flag_text(flag, config) != flag_text(flag, defaults);
}

base::Error not_yet(std::string what) { return {Errc::kNotSupportedYet, std::move(what)}; }

}  // namespace

base::Result<> check_supported(const Config& config) {
  for (const std::string_view name : kNotYet) {
    if (is_changed(name, config)) return not_yet("--" + std::string(name) + "=" + flag_text(*find_flag(name), config));
  }
  return {};
}

std::vector<std::string> settings_without_effect(const Config& config) {
  std::vector<std::string> names;
  for (const std::string_view name : kWithoutEffect) {
    if (is_changed(name, config)) names.push_back("--" + std::string(name));
  }
  return names;
}

}  // namespace etcdpp::config
