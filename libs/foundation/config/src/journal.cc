#include "journal.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/errc.h>

namespace etcdpp::config {

namespace {

/// The priorities of syslog.
int priority_of(base::LogLevel level) {
  switch (level) {
    case base::LogLevel::kDebug: return 7;
    case base::LogLevel::kInfo: return 6;
    case base::LogLevel::kWarn: return 4;
    case base::LogLevel::kError: return 3;
    case base::LogLevel::kPanic:
    case base::LogLevel::kFatal: return 2;
  }
  return 6;
}

}  // namespace

base::Result<Journal> Journal::open(const std::string& socket_path) {
  const auto refuse = [&](int why) {
    return base::Error(Errc::kLogOutput, "the journal cannot be found at " + socket_path + " (" + std::generic_category().message(why) +
                                             "); without systemd, log to stderr or to a file: --log-outputs=stderr");
  };
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket_path.size() >= sizeof address.sun_path) return refuse(ENAMETOOLONG);
  std::memcpy(address.sun_path, socket_path.c_str(), socket_path.size() + 1);
  const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return refuse(errno);
  Journal journal(descriptor, address);
  // This only checks whether the journal exists. Later, each line is sent to the address again, so that a restarted
  // journal gets it.
  const int probe = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const int connected = ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  const int why = errno;
  if (probe >= 0) ::close(probe);
  if (connected != 0) return refuse(why);
  return journal;
}

Journal::Journal(Journal&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)), address_(other.address_) {}

Journal::~Journal() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

bool Journal::send(base::LogLevel level, std::string_view caller, std::string_view line) const {
  while (line.ends_with('\n')) line.remove_suffix(1);
  // This is the format with a length, because a console line may contain line feeds.
  char length[8];
  base::put_le64(length, line.size());
  std::string datagram = "MESSAGE\n";
  datagram.append(length, sizeof length).append(line);
  datagram += "\nPRIORITY=" + std::to_string(priority_of(level));
  datagram += "\nPACKAGE=" + std::string(caller.substr(0, caller.find('/')));
  datagram += "\nSYSLOG_IDENTIFIER=" + std::string(program_invocation_short_name) + "\n";
  return ::sendto(descriptor_, datagram.data(), datagram.size(), MSG_DONTWAIT | MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address_),
                  sizeof address_) == static_cast<ssize_t>(datagram.size());
}

}  // namespace etcdpp::config
