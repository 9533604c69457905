#include <etcdpp/net/check_servers.h>

#include <utility>

#include "basics/host_port.h"
#include "dial.h"
#include "outgoing_handshake.h"

namespace etcdpp::net {

std::vector<std::string> check_servers(std::span<const std::string> addresses, const std::shared_ptr<Tls>& tls,
                                       base::Duration patience) {
  const base::SystemClock clock;
  IoThread thread(0, clock);
  std::vector<std::string> failures(addresses.size());
  std::size_t open = 0;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    HostPort server;
    if (const char* wrong = HostPort::parse(addresses[i], server)) {
      failures[i] = wrong;
      continue;
    }
    const auto ended = [&open, &failures, i](const std::unique_ptr<ByteStream>& stream, const std::string& why) {
      if (!stream) failures[i] = why.empty() ? "the handshake has failed" : why;
      --open;
    };
    const auto dialled = [&thread, &tls, patience, server, ended](std::unique_ptr<ByteStream> stream,
                                                                  const std::string& why) {
      if (!stream) return ended(nullptr, why);
      OutgoingHandshake::start(thread, tls, std::move(stream), std::string(server.host), patience, ended);
    };
    ++open;
    Dial::start(thread, std::string(server.host), server.port, patience, dialled);
  }
  while (open > 0) thread.step(patience);
  return failures;
}

}  // namespace etcdpp::net
