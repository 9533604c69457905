#include "host_names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "basics/ascii.h"

namespace etcdpp::net {
namespace {

/// Whether the text consists of labels with letters, digits, '_', and '-' except at their start.
bool is_dns_name(std::string_view name) {
  char before = '.';
  for (const char c : name) {
    const char lower = ascii_lower(c);
    const bool anywhere = (lower >= 'a' && lower <= 'z') || (c >= '0' && c <= '9') || c == '_';
    if (!anywhere && (before == '.' || (c != '.' && c != '-'))) return false;
    before = c;
  }
  return before != '.';
}

bool same_dns_name(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](char x, char y) { return ascii_lower(x) == ascii_lower(y); });
}

}  // namespace

std::optional<std::string> address_from_bytes(std::string_view bytes) {
  constexpr std::string_view kMapped("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  if (bytes.size() == 16 && bytes.starts_with(kMapped)) bytes.remove_prefix(kMapped.size());
  if (bytes.size() != 4 && bytes.size() != 16) return std::nullopt;
  alignas(in6_addr) std::array<char, 16> address{};
  std::ranges::copy(bytes, address.begin());
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, address.data(), text.data(), text.size());
  return text.data();
}

std::optional<std::string> canonical_address(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.contains('\0')) return std::nullopt;
  const std::string text(host);
  alignas(in6_addr) std::array<char, 16> bytes{};
  if (::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return address_from_bytes({bytes.data(), 4});
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) return address_from_bytes({bytes.data(), 16});
  return std::nullopt;
}

bool dns_name_matches(std::string_view pattern, std::string_view host) {
  const std::string_view name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
  const bool wildcard = pattern.starts_with("*.");
  const std::string_view fixed = wildcard ? pattern.substr(2) : pattern;
  // Other texts match only themselves.
  if (!is_dns_name(name) || !is_dns_name(fixed)) return !name.empty() && same_dns_name(pattern, host);
  if (!wildcard) return same_dns_name(fixed, name);
  const std::size_t dot = name.find('.');
  return dot != std::string_view::npos && same_dns_name(fixed, name.substr(dot + 1));
}

}  // namespace etcdpp::net
