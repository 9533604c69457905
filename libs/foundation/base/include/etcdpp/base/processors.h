#pragma once

#include <optional>
#include <string>

namespace etcdpp::base {

/// How many threads of this process can run at the same time: the processors that it may use, or its CPU quota if that
/// is less. If GOMAXPROCS is set, its value is used instead, as in etcd. The result is at least 1.
unsigned usable_processors();

/// The lowest CPU quota of this process's control group and of those above it, in processors and rounded up. It is
/// empty if there is none. Both versions of cgroups count. `root` is put in front of /proc and /sys.
std::optional<unsigned> processors_by_quota(const std::string& root = "");

}  // namespace etcdpp::base
