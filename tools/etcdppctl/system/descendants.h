#pragma once

#include <sys/types.h>

#include <vector>

namespace etcdpp::ctl {

/// The children of this process, their children, and so on, whatever their process group or session. A parent comes
/// before its children. The list is empty unless /proc shows the processes of this PID namespace.
std::vector<pid_t> descendants();

}  // namespace etcdpp::ctl
