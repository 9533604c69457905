// The members of a new cluster are listed in the SRV records of a domain (RFC 2782).
#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/net/service_records.h>
#include <etcdpp/peering/join/discovery.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

base::Result<DiscoveredCluster> discover_by_dns(const config::Config& config, base::Logger& logger) {
  std::vector<std::pair<std::string, std::string>> own;  // scheme and address of each advertised URL
  for (const config::Url& url : config.initial_advertise_peer_urls) own.emplace_back(url.scheme, config::address_of(url.host).value_or(url.host));

  std::string cluster, errors;
  bool has_self = false;
  for (const auto& [scheme, service] : {std::pair{"https", "_etcd-server-ssl"}, std::pair{"http", "_etcd-server"}}) {
    const auto targets = net::find_service(net::service_name(service, config.discovery.srv_name, config.discovery.srv));
    if (!targets) {
      errors += (errors.empty() ? "" : "; ") + fmt::format("error querying DNS SRV records for {} {}", service, targets.error().context);
      continue;
    }
    int number = 0;
    for (const std::string& target : *targets) {
      const std::string address = config::address_of(target).value_or(target);
      const auto self = std::ranges::find(own, address, &std::pair<std::string, std::string>::second);
      if (self != own.end() && self->first != scheme) continue;
      has_self |= self != own.end();
      const std::string member = self != own.end() ? config.name : std::to_string(number++);
      cluster += fmt::format("{}{}={}://{}", cluster.empty() ? "" : ",", member, scheme, target);
      logger.info("got bootstrap from DNS", {{"service", service}, {"member", member}, {"target", target}});
    }
  }
  if (cluster.empty()) return base::Error(Errc::kBadDataDirectory, "error setting up initial cluster: " + errors + "; correct --discovery-srv, or add the SRV records of the members");
  if (!has_self)
    return base::Error(Errc::kBadDataDirectory, fmt::format("error setting up initial cluster: cannot find local etcd member \"{}\" in SRV records; one of the records must resolve to "
                                                            "--initial-advertise-peer-urls", config.name));
  return DiscoveredCluster{std::move(cluster), config.initial_cluster_token};
}

}  // namespace etcdpp::server
