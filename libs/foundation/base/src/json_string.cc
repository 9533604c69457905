#include <etcdpp/base/json_string.h>

#include <algorithm>

#include <etcdpp/base/utf8.h>

namespace etcdpp::base {

namespace {

void append_json_escape(unsigned unit, std::string& out) {
  out += "\\u";
  for (int shift = 12; shift >= 0; shift -= 4) out += "0123456789abcdef"[unit >> shift & 15];
}

bool is_plain_in_every_style(char c) {
  return static_cast<signed char>(c) >= ' ' && c != '"' && c != '\\' && c != '<' && c != '>' && c != '&' && c != '\x7f';
}

/// `character` is one whole character in UTF-8.
void append_json_character(std::string_view character, const JsonStyle& style, std::string& out) {
  const char c = character.front();
  const auto last = static_cast<unsigned char>(character.back());
  if (c == '"' || c == '\\') {
    out.append({'\\', c});
  } else if (style.named.contains(c)) {
    out.append({'\\', "bfnrt"[std::string_view("\b\f\n\r\t").find(c)]});
  } else if (last < 0x20 || (style.del && c == '\x7f') || (style.c1 && c == '\xc2' && last < 0xa0) ||
             (style.html && (c == '<' || c == '>' || c == '&'))) {
    append_json_escape(last, out);
  } else if (style.html && (character == "\xe2\x80\xa8" || character == "\xe2\x80\xa9")) {
    append_json_escape(0x2000 | (last & 0x3f), out);
  } else {
    out += character;
  }
}

}  // namespace

void append_json_string(std::string_view text, const JsonStyle& style, std::string& out) {
  out += '"';
  while (!text.empty()) {
    auto length = static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain_in_every_style) - text.begin());
    if (length > 0) {
      out += text.substr(0, length);
    } else {
      length = utf8_sequence(text);
      if (length == 0)
        out += style.replacement;
      else
        append_json_character(text.substr(0, length), style, out);
    }
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  out += '"';
}

std::string json_string(std::string_view text, const JsonStyle& style) {
  std::string out;
  append_json_string(text, style, out);
  return out;
}

}  // namespace etcdpp::base
