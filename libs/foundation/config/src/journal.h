#pragma once

#include <string>
#include <string_view>

#include <sys/un.h>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::config {

/// Sends log lines to systemd's journal in its own protocol. Each line is a datagram, with the level as its priority,
/// the room as PACKAGE, and the name of the program as SYSLOG_IDENTIFIER.
///
/// Threads: any. It never waits. If the journal is full or gone, the caller must write the line elsewhere.
class Journal {
 public:
  /// The error is kLogOutput if there is no listener at `socket_path`.
  static base::Result<Journal> open(const std::string& socket_path);
  Journal(Journal&& other) noexcept;
  Journal& operator=(Journal&&) = delete;
  ~Journal();

  /// Returns false if the journal did not accept the line. `caller` is "room/file.cc:line".
  bool send(base::LogLevel level, std::string_view caller, std::string_view line) const;

 private:
  Journal(int descriptor, const sockaddr_un& address) : descriptor_(descriptor), address_(address) {}

  int descriptor_;
  sockaddr_un address_;
};

}  // namespace etcdpp::config
