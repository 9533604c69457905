#include "json_text.h"

#include <cstddef>

#include <etcdpp/audit/subject.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/base/utf8.h>

namespace etcdpp::audit {
namespace {

/// Appends one character. Terminals obey the controls of C0 and C1, and some readers end a line at U+2028 and U+2029.
void append_character(std::string_view character, std::string& out) {
  const auto last = static_cast<unsigned char>(character.back());
  const bool c0 = last < 0x20 || last == 0x7f;
  const bool c1 = character.front() == '\xc2' && last < 0xa0;
  if (c0 || c1) {
    out += "\\u00" + base::hex(character.substr(character.size() - 1));
  } else if (character == "\xe2\x80\xa8" || character == "\xe2\x80\xa9") {
    out += last == 0xa8 ? "\\u2028" : "\\u2029";
  } else {
    if (last == '"' || last == '\\') out += '\\';
    out += character;
  }
}

std::string escaped_text(std::string_view bytes) {
  std::string out = "\"";
  std::size_t at = 0;
  while (at < bytes.size() && at < kLongestText) {
    const std::string_view rest = bytes.substr(at);
    const std::size_t length = static_cast<unsigned char>(rest.front()) < 0x80 ? 1 : base::utf8_sequence(rest);
    if (length == 0 || rest.starts_with("\\x")) {
      out += "\\\\x" + base::hex(rest.substr(0, 1));
      ++at;
    } else {
      append_character(rest.substr(0, length), out);
      at += length;
    }
  }
  if (at < bytes.size()) out += "\\\\x...";
  out += '"';
  return out;
}

}  // namespace

std::string json_text(std::string_view bytes) {
  return bytes.contains("://") ? escaped_text(base::without_url_passwords(bytes)) : escaped_text(bytes);
}

}  // namespace etcdpp::audit
