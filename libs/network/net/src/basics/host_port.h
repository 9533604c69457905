#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>

namespace etcdpp::net {

/// The parts of "host:port". An IPv6 address is in brackets: "[::1]:2380".
struct HostPort {
  std::string_view host;  // without brackets
  std::uint16_t port = 0;

  /// Returns what is wrong with `text`, or null.
  static const char* parse(std::string_view text, HostPort& out) {
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) return "no port";
    const std::string_view port = text.substr(colon + 1);
    const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), out.port);
    if (error != std::errc() || end != port.data() + port.size()) return "the port is not a number up to 65535";
    out.host = text.substr(0, colon);
    if (out.host.starts_with('[') && out.host.ends_with(']')) out.host = out.host.substr(1, out.host.size() - 2);
    return nullptr;
  }
};

}  // namespace etcdpp::net
