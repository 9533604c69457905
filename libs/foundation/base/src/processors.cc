#include <etcdpp/base/processors.h>

#include <sched.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <string_view>
#include <thread>

#include "control_groups.h"

namespace etcdpp::base {
namespace {

constexpr std::int64_t kMaxProcessors = 1 << 16;

/// The quota of one group. "No quota" is written as "max" in cgroup v2, and as -1 in cgroup v1.
std::optional<unsigned> quota_of_group(const std::string& directory) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(std::ifstream(directory + "/cpu.max") >> quota >> period)) {
    std::ifstream(directory + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(directory + "/cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<unsigned>(std::min((quota - 1) / period + 1, kMaxProcessors));
}

unsigned processors_by_variable() {
  const char* const value = ::secure_getenv("GOMAXPROCS");
  const std::string text = value != nullptr ? value : "";
  unsigned count = 0;
  const char* const end = text.data() + text.size();
  return std::from_chars(text.data(), end, count).ptr == end ? count : 0;
}

}  // namespace

std::optional<unsigned> processors_by_quota(const std::string& root) {
  std::optional<unsigned> lowest;
  for (const std::string& group : control_groups(root, "cpu"))
    if (const auto quota = quota_of_group(group)) lowest = std::min(*quota, lowest.value_or(*quota));
  return lowest;
}

unsigned usable_processors() {
  if (const unsigned given = processors_by_variable(); given > 0) return given;
  cpu_set_t allowed;
  const bool known = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  const unsigned processors = known ? static_cast<unsigned>(CPU_COUNT(&allowed)) : std::thread::hardware_concurrency();
  return std::max(1U, std::min(processors, processors_by_quota().value_or(processors)));
}

}  // namespace etcdpp::base
