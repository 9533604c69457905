#include <etcdpp/net/host_addresses.h>

#include <netdb.h>

#include <array>
#include <system_error>

#include "host_lookups.h"

namespace etcdpp::net {

base::Result<std::vector<std::string>> find_addresses(const std::string& host) {
  const HostAddresses found = HostLookups::blocking(host);
  std::vector<std::string> texts;
  for (const SocketAddress& address : found.addresses) {
    std::array<char, NI_MAXHOST> text{};
    const auto* const raw = reinterpret_cast<const sockaddr*>(&address.storage);
    if (::getnameinfo(raw, address.size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0) {
      texts.emplace_back(text.data());
    }
  }
  if (!texts.empty()) return texts;
  return base::Error(std::make_error_code(std::errc::host_unreachable), "lookup " + host + ": " + found.why);
}

bool is_address(const std::string& host) {
  return !HostLookups::numeric(host).addresses.empty();
}

}  // namespace etcdpp::net
