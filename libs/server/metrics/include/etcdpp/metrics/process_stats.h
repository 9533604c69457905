#pragma once

#include <cstdint>

namespace etcdpp::server {

class Families;

/// Numbers of the operating system about this process, read from /proc. Numbers that cannot be read are 0.
struct ProcessStats {
  double cpu_seconds = 0;
  double start_time_seconds = 0;  ///< in seconds since 1970
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  double virtual_limit_bytes = 0;
  std::uint64_t open_fds = 0;
  double fd_limit = 0;
  /// The bytes that IP has received and sent in the network namespace.
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;

  static ProcessStats read();
  /// Reads only the memory and the limits. This is much faster, since it neither lists descriptors nor counts bytes.
  static ProcessStats read_memory();
  /// Adds the families process_*.
  void collect(Families& families) const;
};

}  // namespace etcdpp::server
