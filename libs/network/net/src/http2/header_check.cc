#include "header_check.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>

#include "basics/ascii.h"

namespace etcdpp::net {
namespace {

/// The bit of a pseudo-header that requests may have, or 0.
std::uint8_t bit_of_pseudo_header(std::string_view name) {
  if (name == ":method") return 1;
  if (name == ":scheme") return 2;
  if (name == ":path") return 4;
  return name == ":authority" ? 8 : 0;
}

const std::uint8_t* octets_of(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}

}  // namespace

bool HeaderCheck::allows(std::string_view name, std::string_view value) {
  // This refuses control characters, with which a value could become several lines of HTTP/1.1.
  if (nghttp2_check_header_value(octets_of(value), value.size()) == 0) return false;
  if (!name.starts_with(':')) {
    pseudo_headers_ended_ = true;
    return nghttp2_check_header_name(octets_of(name), name.size()) != 0 && name != "connection";
  }
  const std::uint8_t bit = bit_of_pseudo_header(name);
  if (bit == 0 || pseudo_headers_ended_ || (pseudo_headers_seen_ & bit) != 0) return false;
  pseudo_headers_seen_ |= bit;
  return true;
}

bool belongs_to_http1(std::string_view name) {
  constexpr std::array<std::string_view, 5> kNames = {"connection", "keep-alive", "proxy-connection",
                                                      "transfer-encoding", "upgrade"};
  return std::ranges::any_of(kNames, [name](std::string_view known) { return equal_ignoring_case(known, name); });
}

}  // namespace etcdpp::net
