#include "go_text.h"

#include <charconv>

#include <fmt/format.h>

#include <etcdpp/base/json_string.h>
#include <etcdpp/base/utf8.h>
#include <etcdpp/config/go_numbers.h>

namespace etcdpp::ctl {
namespace {

/// Reads exactly `count` digits of `base`.
bool take_digits(std::string_view& text, std::size_t count, int base, std::uint32_t& value) {
  if (text.size() < count) return false;
  const char* const end = text.data() + count;
  if (std::from_chars(text.data(), end, value, base).ptr != end) return false;
  text.remove_prefix(count);
  return true;
}

/// Reads an escape sequence, without its backslash.
bool take_escape(std::string_view& text, std::string& out) {
  if (text.empty()) return false;
  const char c = text.front();
  text.remove_prefix(1);
  static constexpr std::string_view kNames = "abfnrtv\\\"'";
  static constexpr std::string_view kValues = "\a\b\f\n\r\t\v\\\"'";
  if (auto at = kNames.find(c); at != std::string_view::npos) {
    out += kValues[at];
    return true;
  }
  std::uint32_t value = 0;
  switch (c) {
    case 'x':
      if (!take_digits(text, 2, 16, value)) return false;
      out += static_cast<char>(value);
      return true;
    case 'u':
    case 'U':
      if (!take_digits(text, c == 'u' ? 4 : 8, 16, value)) return false;
      if (value > 0x10FFFF || (value >= 0xD800 && value < 0xE000)) return false;
      base::append_utf8(value, out);
      return true;
    default:
      break;
  }
  if (c < '0' || c > '7') return false;
  std::uint32_t rest = 0;
  if (!take_digits(text, 2, 8, rest)) return false;
  value = static_cast<std::uint32_t>(c - '0') * 64 + rest;
  if (value > 255) return false;
  out += static_cast<char>(value);
  return true;
}

std::unexpected<std::string> number_error(const char* function, std::string_view text, config::NumberError error) {
  const char* why = error == config::NumberError::kRange ? "value out of range" : "invalid syntax";
  return std::unexpected(std::string("strconv.") + function + ": parsing " + go_quote(text) + ": " + why);
}

}  // namespace

bool take_go_string(std::string_view& text, std::string& out) {
  std::string_view rest = text;
  if (rest.empty()) return false;
  const char quote = rest.front();
  rest.remove_prefix(1);
  std::string value;
  if (quote == '`') {
    const auto end = rest.find('`');
    if (end == std::string_view::npos) return false;
    value = rest.substr(0, end);
    rest.remove_prefix(end + 1);
  } else if (quote == '"') {
    for (;;) {
      if (rest.empty()) return false;
      const char c = rest.front();
      rest.remove_prefix(1);
      if (c == '"') break;
      if (c == '\\') {
        if (!take_escape(rest, value)) return false;
      } else {
        value += c;
      }
    }
  } else {
    return false;
  }
  out = std::move(value);
  text = rest;
  return true;
}

std::string json_quote(std::string_view bytes) { return base::json_string(bytes); }

std::string hex_escape(std::string_view bytes) {
  std::string out;
  for (const unsigned char c : bytes) out += fmt::format("\\x{:02x}", c);
  return out;
}

std::string hex16(std::uint64_t id) { return fmt::format("{:016x}", id); }

std::expected<std::int64_t, std::string> parse_int(std::string_view text, int base) {
  std::int64_t value = 0;
  const auto error = config::parse_go_signed(text, value, static_cast<unsigned>(base));
  if (error != config::NumberError::kNone) return number_error("ParseInt", text, error);
  return value;
}

std::expected<std::uint64_t, std::string> parse_uint(std::string_view text, int base) {
  std::uint64_t value = 0;
  const auto error = config::parse_go_unsigned(text, value, static_cast<unsigned>(base));
  if (error != config::NumberError::kNone) return number_error("ParseUint", text, error);
  return value;
}

}  // namespace etcdpp::ctl
