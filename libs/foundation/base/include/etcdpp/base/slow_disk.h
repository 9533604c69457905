#pragma once

#include <chrono>
#include <cstdint>

#include <etcdpp/base/clock.h>

namespace etcdpp::base {

/// The time that a slow but working disk needs to read or write so many bytes, at 20 MB/s. Add it to the timeout of
/// work that grows with the database.
constexpr Duration slow_disk_time(std::uint64_t bytes) {
  return std::chrono::nanoseconds(50) * static_cast<std::int64_t>(bytes);
}

}  // namespace etcdpp::base
