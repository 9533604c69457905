#include <etcdpp/config/source_address.h>

#include <arpa/inet.h>
#include <netinet/in.h>

namespace etcdpp::config {

namespace {

bool names_this_machine_to_others(const std::string& host) {
  if (in_addr v4{}; ::inet_pton(AF_INET, host.c_str(), &v4) == 1) {
    return v4.s_addr != INADDR_ANY && ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;
  }
  in6_addr v6{};
  const std::string without_zone = host.substr(0, host.find('%'));
  return ::inet_pton(AF_INET6, without_zone.c_str(), &v6) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&v6) &&
         !IN6_IS_ADDR_LOOPBACK(&v6);
}

}  // namespace

std::string peer_source_address(const Config& config) {
  if (!config.feature_gates.set_member_local_addr) return {};
  for (const Url& url : config.initial_advertise_peer_urls) {
    if (!url.unix_socket() && names_this_machine_to_others(url.hostname())) return url.hostname();
  }
  return {};
}

}  // namespace etcdpp::config
