#include <etcdpp/base/go_quote.h>

#include <algorithm>
#include <cstdint>

#include <etcdpp/base/utf8.h>

namespace etcdpp::base {

namespace {

/// `character` is one whole character in UTF-8.
std::uint32_t code_point(std::string_view character) {
  std::uint32_t rune = static_cast<unsigned char>(character.front());
  if (character.size() > 1) rune &= 0xFFU >> (character.size() + 1);
  for (const char c : character.substr(1)) rune = rune << 6 | (static_cast<unsigned char>(c) & 0x3F);
  return rune;
}

bool is_printable_in_go(std::uint32_t rune) {
  if (rune < 0x7F) return rune >= 0x20;
  if (rune <= 0xA0 || rune == 0xAD) return false;
  if (rune >= 0x2000 && rune <= 0x200F) return false;
  if (rune >= 0x2028 && rune <= 0x202F) return false;
  if (rune >= 0x205F && rune <= 0x206F) return false;
  if (rune == 0x3000 || rune == 0xFEFF || (rune >= 0xE000 && rune <= 0xF8FF) || rune >= 0xE0000) return false;
  return (rune & 0xFFFE) != 0xFFFE;
}

void append_go_escape(std::uint32_t number, int digits, std::string& out) {
  out += digits == 2 ? "\\x" : digits == 4 ? "\\u" : "\\U";
  for (int shift = (digits - 1) * 4; shift >= 0; shift -= 4) out += "0123456789abcdef"[number >> shift & 0xF];
}

}  // namespace

std::string go_quote(std::string_view bytes) {
  constexpr std::string_view kNamed = "\a\b\f\n\r\t\v\\\"";
  std::string out = "\"";
  while (!bytes.empty()) {
    const std::string_view character = bytes.substr(0, utf8_sequence(bytes));
    if (character.empty()) {
      append_go_escape(static_cast<unsigned char>(bytes.front()), 2, out);
    } else if (const std::size_t at = kNamed.find(character.front()); at != std::string_view::npos) {
      out.append({'\\', "abfnrtv\\\""[at]});
    } else if (const std::uint32_t rune = code_point(character); is_printable_in_go(rune)) {
      out += character;
    } else {
      append_go_escape(rune, rune < 0x80 ? 2 : rune < 0x10000 ? 4 : 8, out);
    }
    bytes.remove_prefix(std::max<std::size_t>(character.size(), 1));
  }
  return out + '"';
}

}  // namespace etcdpp::base
