#include <etcdpp/member_tls/ports.h>

#include <algorithm>

namespace etcdpp::server {

base::Result<Listeners> bind_ports(const std::vector<config::Url>& urls, net::IoThreads& threads,
                                   net::Protocols protocols, const net::Limits& limits, base::Logger& logger,
                                   net::ListenerSecurity security) {
  Listeners listeners;
  for (const config::Url& url : urls) {
    security.plain_too = std::ranges::any_of(urls, [&url](const config::Url& other) {
      return other.tls() != url.tls() && other.unix_socket() == url.unix_socket() && other.host == url.host &&
             other.path == url.path;
    });
    if (security.plain_too && !url.tls()) continue;
    ETCDPP_ASSIGN(auto listener, net::Listener::open(url.text(), threads, protocols, limits, logger, security));
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

}  // namespace etcdpp::server
