#include "peer_urls.h"

#include <optional>
#include <set>

#include <etcdpp/config/config.h>
#include <etcdpp/config/url.h>

namespace etcdpp::ctl {
namespace {

/// The URLs, with each "host:port" replaced by what `rewrite` makes of it. Empty if that fails for one of them.
std::optional<std::set<std::string>> with_hosts(const std::vector<std::string>& urls, const config::Resolver& rewrite) {
  std::set<std::string> result;
  for (const std::string& text : urls) {
    const auto url = config::parse_url(text);
    if (!url || url->unix_socket()) {
      result.insert(text);
      continue;
    }
    const std::optional<std::string> host = rewrite(url->host);
    if (!host) return std::nullopt;
    result.insert(url->scheme + "://" + *host);
  }
  return result;
}

}  // namespace

PeerUrlMatch compare_peer_urls(const std::vector<std::string>& stored, const std::vector<std::string>& advertised,
                               const config::Resolver& resolve) {
  if (advertised.empty()) return PeerUrlMatch::kNotCompared;
  const auto as_written = [](const std::string& host) { return host; };
  if (with_hosts(stored, as_written) == with_hosts(advertised, as_written)) return PeerUrlMatch::kSame;
  if (advertised == config::url_texts(config::Config().initial_advertise_peer_urls)) return PeerUrlMatch::kFlagUnset;
  const auto only_port = [](const std::string& host) { return host.substr(host.rfind(':') + 1); };
  if (with_hosts(stored, only_port) != with_hosts(advertised, only_port)) return PeerUrlMatch::kDifferent;
  const auto one = with_hosts(stored, resolve), other = with_hosts(advertised, resolve);
  if (!one || !other) return PeerUrlMatch::kUnresolved;
  return *one == *other ? PeerUrlMatch::kSame : PeerUrlMatch::kDifferent;
}

}  // namespace etcdpp::ctl
