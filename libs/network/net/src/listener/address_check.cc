#include "address_check.h"

#include <netinet/in.h>

#include <algorithm>
#include <utility>

#include "certificates/certificate.h"
#include "certificates/host_names.h"

namespace etcdpp::net {
namespace {

std::optional<std::string> address_text(const SocketAddress& address) {
  if (address.storage.ss_family == AF_INET) {
    const in_addr& v4 = reinterpret_cast<const sockaddr_in&>(address.storage).sin_addr;
    return address_from_bytes({reinterpret_cast<const char*>(&v4), sizeof v4});
  }
  const in6_addr& v6 = reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_addr;
  return address_from_bytes({reinterpret_cast<const char*>(&v6), sizeof v6});
}

}  // namespace

AddressCheck::AddressCheck(IoThread& io, Certificate certificate, std::string address, Done done)
    : lookups_(io.local<HostLookups>()),
      certificate_(std::move(certificate)),
      address_(std::move(address)),
      done_(std::move(done)) {}

AddressCheck::~AddressCheck() {
  lookups_.forget(*this);
}

void AddressCheck::start() {
  const CertificateFacts& facts = certificate_.facts();
  if (certificate_.is_valid_for(address_) || (facts.addresses.empty() && facts.dns_names.empty()))
    return finish(std::nullopt);
  if (facts.dns_names.empty()) return finish(host_mismatch(certificate_, address_));
  ++open_lookups_;
  lookups_.ask_names(address_, *this);
  ask_more();
}

void AddressCheck::ask_more() {
  const std::vector<std::string>& names = certificate_.facts().dns_names;
  while (next_name_ < names.size() && open_lookups_ < kMaxLookups) {
    const std::string& name = names[next_name_++];
    // The resolver would read a name only up to a zero byte.
    if (name.starts_with("*.") || name.contains('\0')) continue;
    ++open_lookups_;
    lookups_.ask(name, *this);
  }
}

bool AddressCheck::confirms(const HostAddresses& found) const {
  const auto is_listed = [this](const std::string& name) {
    return std::ranges::any_of(certificate_.facts().dns_names, [&name](std::string_view listed) {
      return listed.starts_with("*.") ? name.ends_with(listed.substr(1)) : name == listed;
    });
  };
  return std::ranges::any_of(found.names, is_listed) ||
         std::ranges::any_of(found.addresses,
                             [this](const SocketAddress& one) { return address_text(one) == address_; });
}

void AddressCheck::on_addresses(const HostAddresses& found) {
  if (confirms(found)) return finish(std::nullopt);
  --open_lookups_;
  ask_more();
  if (open_lookups_ > 0) return;
  std::string names;
  for (const std::string& name : certificate_.facts().dns_names)
    names.append(names.empty() ? "\"" : " \"").append(name).append("\"");
  finish("tls: \"" + address_ + "\" does not match any of DNSNames [" + shown(names) + "]");
}

void AddressCheck::finish(std::optional<std::string> mismatch) {
  lookups_.forget(*this);
  if (mismatch) *mismatch += ": " + certificate_.description() + " must name the address from which its owner connects";
  Done done = std::move(done_);
  done(std::move(mismatch));
}

}  // namespace etcdpp::net
