#include "go_text.h"

#include <etcdpp/base/json_string.h>
#include <etcdpp/base/utf8.h>
#include <etcdpp/config/go_numbers.h>

namespace etcdpp::ctl {
namespace {

constexpr char kHex[] = "0123456789abcdef";
int digit_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'z') return c - 'a' + 10;
  if (c >= 'A' && c <= 'Z') return c - 'A' + 10;
  return 99;
}

/// Reads exactly `count` digits of `base`.
bool take_digits(std::string_view& text, std::size_t count, unsigned base, std::uint32_t& value) {
  if (text.size() < count) return false;
  value = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const auto digit = static_cast<unsigned>(digit_value(text[i]));
    if (digit >= base) return false;
    value = value * base + digit;
  }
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
  for (unsigned char c : bytes) {
    out += "\\x";
    out += kHex[c >> 4];
    out += kHex[c & 0xF];
  }
  return out;
}

std::string hex16(std::uint64_t id) {
  std::string out(16, '0');
  for (std::size_t i = 16; i-- > 0; id >>= 4) out[i] = kHex[id & 0xF];
  return out;
}

std::string hex(std::uint64_t id) {
  std::string out = hex16(id);
  const auto first = out.find_first_not_of('0');
  return first == std::string::npos ? "0" : out.substr(first);
}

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

std::expected<bool, std::string> parse_bool(std::string_view text) {
  if (const auto truth = config::parse_go_bool(text)) return *truth;
  return number_error("ParseBool", text, config::NumberError::kSyntax);
}

}  // namespace etcdpp::ctl
