#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/config/flags.h>

namespace etcdpp::config {

/// A flag of etcd 3.5 or 3.6 that etcd 3.7 has removed. It is accepted, so that the settings of such a member start
/// etcdppd unchanged.
struct OldFlag {
  enum class Fate {
    kRenamed,  ///< `successor` is a flag of the same type
    kGate,     ///< `successor` is a feature gate
    kGone,     ///< `successor` says what to use instead
  };
  std::string_view name;
  Fate fate;
  std::string_view successor;
};

std::span<const OldFlag> old_flags();
const OldFlag* find_old_flag(std::string_view name);
bool is_boolean(const OldFlag& flag);

/// A value that the operator has given to an old flag.
struct OldSetting {
  const OldFlag* flag = nullptr;
  std::string value;  ///< in the syntax of the command line
  std::string place;  ///< the flag, variable or key, as the operator wrote it
};

/// Why the flag cannot have this value, in Go's words. Empty if it can.
std::string fault_of(const OldSetting& setting);

/// Gives each value to the successor of its flag, and adds a warning that names the successor to `lines`. Call it when
/// all other settings are read; `given` are their names. A successor that is set itself keeps its value. An invalid
/// value is left out, because etcd 3.7 starts with such a variable or key.
///
/// It refuses only what would make the process something else than the operator meant: a proxy of the v2 API, or a new
/// member that relies on the v2 discovery. `files` tells whether the member is new.
base::Result<> adopt_old_settings(const std::vector<OldSetting>& settings, const std::set<std::string>& given,
                                  base::Env& files, Config& config, std::vector<StartupLine>& lines);

}  // namespace etcdpp::config
