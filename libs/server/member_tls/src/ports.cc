#include <etcdpp/member_tls/ports.h>

#include <algorithm>

namespace etcdpp::server {

std::vector<Port> ports_of(const std::vector<config::Url>& urls, const std::shared_ptr<net::Tls>& tls,
                           bool check_address) {
  std::vector<Port> ports;
  for (const config::Url& url : urls) {
    const bool has_both = std::ranges::any_of(urls, [&url](const config::Url& other) {
      return other.tls() != url.tls() && other.unix_socket() == url.unix_socket() && other.host == url.host &&
             other.path == url.path;
    });
    if (has_both && !url.tls()) continue;
    ports.push_back({url.text(), {.tls = tls, .plain_too = has_both, .check_address = check_address}});
  }
  return ports;
}

}  // namespace etcdpp::server
