#pragma once

#include <atomic>
#include <cstdint>

namespace etcdpp::server {

/// Generates the ids of requests, conf changes, ReadIndex rounds and leases. An id consists of the low 16 bits of the
/// member id, 40 bits of the start time in milliseconds, and a counter. Two runs of a member never generate the same
/// id, unless one of them generates more than 2^8 ids per millisecond during its whole life (see request id in
/// docs/GLOSSARY.md). Threads: any.
class RequestIdGenerator {
 public:
  RequestIdGenerator(std::uint64_t member_id, std::int64_t wall_milliseconds)
      : prefix_((member_id & 0xffff) << 48),
        suffix_((static_cast<std::uint64_t>(wall_milliseconds) & ((std::uint64_t{1} << 40) - 1)) << 8) {}

  std::uint64_t next() {
    return prefix_ | ((suffix_.fetch_add(1, std::memory_order_relaxed) + 1) & 0xffff'ffff'ffffULL);
  }

 private:
  const std::uint64_t prefix_;
  std::atomic<std::uint64_t> suffix_;
};

}  // namespace etcdpp::server
