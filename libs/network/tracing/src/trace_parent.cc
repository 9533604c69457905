#include "trace_parent.h"

#include <cstddef>
#include <span>

namespace etcdpp::tracing {

namespace {

/// Takes digits in lower case from the front of `text`, and the dash after them unless the text ends there.
bool take_hex_field(std::string_view& text, std::span<char> out) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  if (text.size() < 2 * out.size()) return false;
  for (char& byte : out) {
    const std::size_t high = kDigits.find(text[0]);
    const std::size_t low = kDigits.find(text[1]);
    if (high == std::string_view::npos || low == std::string_view::npos) return false;
    byte = static_cast<char>(16 * high + low);
    text.remove_prefix(2);
  }
  if (text.empty()) return true;
  const bool dash = text.front() == '-';
  text.remove_prefix(1);
  return dash;
}

}  // namespace

std::optional<TraceParent> parse_trace_parent(std::string_view header) {
  TraceParent parent;
  std::array<char, 1> version{};
  std::array<char, 1> flags{};
  if (!take_hex_field(header, version) || !take_hex_field(header, parent.trace) ||
      !take_hex_field(header, parent.span) || !take_hex_field(header, flags)) {
    return std::nullopt;
  }
  // Later versions may append fields.
  if (version[0] == '\xff' || (version[0] == 0 && !header.empty())) return std::nullopt;
  if (parent.trace == TraceId{} || parent.span == SpanId{}) return std::nullopt;
  parent.sampled = (static_cast<unsigned char>(flags[0]) & 1U) != 0;
  return parent;
}

}  // namespace etcdpp::tracing
