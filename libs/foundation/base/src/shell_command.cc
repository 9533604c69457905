#include <etcdpp/base/shell_command.h>

#include <algorithm>

#include <etcdpp/base/utf8.h>

namespace etcdpp::base {

namespace {

bool needs_no_quotes(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("%+,-./:=@_").contains(c);
}

/// The length of the character at the beginning of `text`, or 0 if a terminal would not show it as text.
std::size_t harmless_character(std::string_view text) {
  const auto first = static_cast<unsigned char>(text[0]);
  if ((first < 0x20 && first != '\n') || first == 0x7f) return 0;
  const std::size_t length = utf8_sequence(text);
  const bool c1_control = length == 2 && first == 0xc2 && static_cast<unsigned char>(text[1]) < 0xa0;
  return c1_control ? 0 : length;
}

}  // namespace

std::string shell_word(std::string_view word) {
  if (word.empty()) return "''";
  if (std::ranges::all_of(word, needs_no_quotes)) return std::string(word);
  std::string out;
  while (!word.empty()) {
    if (harmless_character(word) != 0) {
      out += '\'';
      while (const std::size_t length = word.empty() ? 0 : harmless_character(word)) {
        out += word[0] == '\'' ? std::string_view("'\\''") : word.substr(0, length);
        word.remove_prefix(length);
      }
      out += '\'';
      continue;
    }
    out += "\"$(printf '";
    for (; !word.empty() && harmless_character(word) == 0; word.remove_prefix(1)) {
      const auto byte = static_cast<unsigned char>(word[0]);
      out += '\\';
      for (const int shift : {6, 3, 0}) out += static_cast<char>('0' + ((byte >> shift) & 7));
    }
    out += "')\"";
  }
  return out;
}

ShellCommand& ShellCommand::word(std::string_view word) {
  text_ += ' ';
  text_ += shell_word(word);
  return *this;
}

ShellCommand& ShellCommand::flag(std::string_view name, std::string_view value) {
  word(name);
  text_ += value.empty() || value.starts_with('-') ? '=' : ' ';
  text_ += shell_word(value);
  return *this;
}

ShellCommand& ShellCommand::path(std::string_view path) {
  return path.starts_with('-') ? word("./" + std::string(path)) : word(path);
}

}  // namespace etcdpp::base
