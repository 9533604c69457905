#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include <etcdpp/base/random.h>

namespace etcdpp::test {

/// A port on loopback that stays this process's own. It is below the range of outgoing connections, and is claimed by
/// the name of an abstract socket, like the ports of all other tests (bench/sides/servers.py).
inline std::uint16_t free_port() {
  for (;;) {
    const auto port = static_cast<std::uint16_t>(15000 + base::random_seed() % 17000);
    sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
    const std::size_t length = ("etcdpp-test-port-" + std::to_string(port)).copy(&name.sun_path[1], 100);
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    const int claim = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int probe = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const auto name_size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + length);
    const bool is_free = bind(claim, reinterpret_cast<const sockaddr*>(&name), name_size) == 0 &&
                         bind(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    close(probe);
    if (is_free) return port;
    close(claim);
  }
}

}  // namespace etcdpp::test
