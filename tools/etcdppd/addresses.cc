#include "addresses.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <optional>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/net/check_servers.h>
#include <etcdpp/net/host_addresses.h>
#include <etcdpp/net/listener.h>

#include "subcommand.h"

namespace etcdpp::subcommands {
namespace {

struct HostAndPort {
  std::string host;
  std::uint16_t port = 0;
};

std::optional<HostAndPort> split_address(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos || address.contains('/')) return std::nullopt;
  HostAndPort parts;
  const char* const end = address.data() + address.size();
  const auto number = std::from_chars(address.data() + colon + 1, end, parts.port);
  if (number.ec != std::errc() || number.ptr != end) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  parts.host = host;
  return parts;
}

/// The addresses of a host as text. As in Go, those of IPv4 come first.
std::vector<std::string> addresses_of(const std::string& host) {
  if (host == "localhost") return {"127.0.0.1", "::1"};
  std::vector<std::string> addresses = net::find_addresses(host).value_or(std::vector<std::string>());
  std::ranges::stable_partition(addresses, [](const std::string& address) { return !address.contains(':'); });
  return addresses;
}

/// A socket can be bound only to an address of this machine.
bool is_local(const std::string& address) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, nullptr, &found) != 0) return false;
  const int fd = ::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const bool bound = fd >= 0 && ::bind(fd, found->ai_addr, found->ai_addrlen) == 0;
  if (fd >= 0) ::close(fd);
  ::freeaddrinfo(found);
  return bound;
}

base::Result<std::vector<Discovered>> verified(const std::vector<Discovered>& members, net::TlsSettings settings,
                                               base::Logger& logger) {
  ETCDPP_ASSIGN(const auto tls, net::Tls::load(std::move(settings), logger));
  std::vector<std::string> addresses;
  for (const Discovered& member : members) {
    if (member.tls) addresses.push_back(member.record.target);
  }
  const std::vector<std::string> failures = net::check_servers(addresses, tls, std::chrono::seconds(5));
  auto next = failures.begin();
  std::vector<Discovered> accepted;
  for (const Discovered& member : members) {
    const std::string failure = member.tls ? *next++ : "it has no TLS; --insecure-discovery accepts that";
    if (failure.empty()) {
      accepted.push_back(member);
    } else {
      logger.warn("failed to validate discovered endpoint", {{"endpoint", member.record.target}, {"error", failure}});
    }
  }
  return accepted;
}

}  // namespace

base::Result<std::string> listen_url(std::string_view flag, std::string_view address, bool tls) {
  const std::string given = std::string(flag) + " \"" + base::printable(address) + "\"";
  const auto parts = split_address(address);
  if (!parts) return refusal(given + " is not host:port");
  const std::vector<std::string> found = addresses_of(parts->host.empty() ? "0.0.0.0" : parts->host);
  if (found.empty()) return refusal("failed to resolve the host of " + given);
  const std::string host = found[0].contains(':') ? "[" + found[0] + "]" : found[0];
  return (tls ? "https://" : "http://") + host + ":" + std::to_string(parts->port);
}

base::Result<> check_endpoint(std::string_view address, const std::string& own_url) {
  const std::string given = "the endpoint \"" + base::printable(base::url_without_secrets(address)) + "\"";
  if (address.contains('@')) return refusal(given + " must not contain a user");
  const auto parts = split_address(address);
  if (!parts || parts->host.empty()) return refusal(given + " is not host:port");
  ETCDPP_ASSIGN(const net::ListenUrl own, net::ListenUrl::parse(own_url));
  if (parts->port != own.port) return {};
  const bool everywhere = own.host == "0.0.0.0" || own.host == "::";
  for (const std::string& found : addresses_of(parts->host)) {
    if (found == own.host || (everywhere && is_local(found))) return refusal(given + " leads to --listen-addr itself");
  }
  return {};
}

base::Result<std::vector<Discovered>> discover_members(const config::Flags& flags, net::TlsSettings settings,
                                                       base::Logger& logger) {
  std::vector<Discovered> members;
  const std::string& domain = flags.text("discovery-srv");
  if (domain.empty()) return members;
  std::string failures;
  std::vector<std::string> targets;
  for (const bool tls : {true, false}) {
    const auto records = net::find_service_records(
        net::service_name(tls ? "_etcd-client-ssl" : "_etcd-client", flags.text("discovery-srv-name"), domain));
    if (!records) {
      failures += "; " + records.error().context;
      continue;
    }
    for (const net::ServiceRecord& record : *records) {
      members.push_back({record, tls});
      targets.push_back((tls ? "https://" : "http://") + record.target);
    }
  }
  if (members.empty()) return refusal("--discovery-srv names no member" + failures);
  logger.info("discovered cluster from SRV", {{"srv-server", domain}, {"endpoints", targets}});
  if (flags.boolean("insecure-discovery")) return members;
  settings.server_name = domain;
  settings.skip_verification = false;
  ETCDPP_ASSIGN(members, verified(members, std::move(settings), logger));
  if (members.empty()) logger.warn("no discovered endpoint is valid; using --endpoints", {{"srv-server", domain}});
  return members;
}

}  // namespace etcdpp::subcommands
