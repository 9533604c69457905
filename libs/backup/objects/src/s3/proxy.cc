#include "proxy.h"

#include <algorithm>

#include <etcdpp/base/text.h>

#include "answers.h"
#include "text.h"

namespace etcdpp::objects {
namespace {

bool is_in_network(const std::string& host, const std::string& network) {
  const std::size_t slash = network.find('/');
  const std::string address = ip_bytes(host), first = ip_bytes(network.substr(0, slash));
  const auto bits = parse_size(network.substr(slash + 1));
  if (address.empty() || address.size() != first.size() || !bits || *bits > 8 * address.size()) return false;
  for (std::size_t bit = 0; bit < *bits; ++bit)
    if (((address[bit / 8] ^ first[bit / 8]) & (0x80 >> bit % 8)) != 0) return false;
  return true;
}

bool entry_covers(std::string entry, const Endpoint& server) {
  if (entry == "*") return true;
  const std::string host = server.host();
  if (entry.contains('/')) return is_in_network(host, entry);
  entry.erase(0, entry.find_first_not_of("*."));
  const std::string in_url = host.contains(':') ? '[' + host + ']' : host;
  for (const std::string& name : {host, in_url, in_url + ':' + std::to_string(server.port())})
    if (!entry.empty() && ('.' + name).ends_with('.' + entry)) return true;
  return false;
}

}  // namespace

std::optional<Proxy> parse_proxy(std::string_view url) {
  constexpr std::string_view kScheme = "http://";
  url = base::trimmed(url);
  if (base::lower_case(url).starts_with(kScheme)) url.remove_prefix(kScheme.size());
  if (url.contains("://")) return std::nullopt;
  std::string login;
  if (const std::size_t at = url.rfind('@'); at != std::string_view::npos) {
    // Only in a query does "+" stand for a blank.
    login = uri_decoded(uri_encoded(url.substr(0, at), "%")).value_or(std::string(url.substr(0, at)));
    if (!login.contains(':')) login += ':';
    url.remove_prefix(at + 1);
  }
  const auto server = parse_endpoint(std::string(kScheme).append(url));
  if (!server) return std::nullopt;
  return Proxy{*server, login};
}

bool bypasses_proxy(std::string_view no_proxy, const Endpoint& server) {
  while (!no_proxy.empty())
    if (entry_covers(base::lower_case(base::trimmed(base::take_until(no_proxy, ','))), server)) return true;
  return false;
}

}  // namespace etcdpp::objects
