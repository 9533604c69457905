#include "scalar_style.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>

#include <etcdpp/base/utf8.h>

namespace etcdpp::kubernetes {

namespace {

constexpr std::string_view kWords[] = {"y",    "Y",    "yes",  "Yes",   "YES",   "true", "True", "TRUE", "on",   "On",    "ON",    "n",
                                       "N",    "no",   "No",   "NO",    "false", "False", "FALSE", "off",  "Off",  "OFF",   "~",     "null",
                                       "Null", "NULL", ".nan", ".NaN",  ".NAN",  ".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF", "-.inf",
                                       "-.Inf", "-.INF", "<<"};

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// Takes pieces from the beginning of a text.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}
  bool at_end() const { return rest_.empty(); }
  bool take(std::string_view one_of) {
    if (rest_.empty() || one_of.find(rest_.front()) == std::string_view::npos) return false;
    rest_.remove_prefix(1);
    return true;
  }
  /// Returns the number of digits.
  std::size_t digits(std::string_view among = "0123456789", std::size_t most = std::string_view::npos) {
    std::size_t count = 0;
    while (count < most && take(among)) ++count;
    return count;
  }
  /// Takes a number of at most `most` digits that is between `least` and `greatest`.
  bool number(int least, int greatest, std::size_t most = 2) {
    const std::string_view before = rest_;
    const std::size_t count = digits("0123456789", most);
    int value = 0;
    std::from_chars(before.data(), before.data() + count, value);
    last_ = value;
    return count > 0 && value >= least && value <= greatest;
  }
  int last() const { return last_; }

 private:
  std::string_view rest_;
  int last_ = 0;
};

bool is_integer(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.size() > 1 && text[0] == '0') {
    const char mark = static_cast<char>(text[1] | 0x20);
    base = mark == 'x' ? 16 : mark == 'b' ? 2 : 8;
    text.remove_prefix(mark == 'x' || mark == 'b' || mark == 'o' ? 2 : 1);
  }
  std::uint64_t value = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  return failed == std::errc() && end == text.data() + text.size() && (!negative || value <= std::uint64_t{1} << 63);
}

bool is_float(std::string_view text) {
  Scanner scanner(text);
  scanner.take("+-");
  const std::size_t before_point = scanner.digits();
  const std::size_t behind_point = scanner.take(".") ? scanner.digits() : 0;
  if (before_point + behind_point == 0) return false;
  if (scanner.take("eE")) {
    scanner.take("+-");
    if (scanner.digits() == 0) return false;
  }
  return scanner.at_end();
}

// Hours, minutes and seconds may be written as 12:30:45, which YAML 1.1 reads as a number with the base 60.
bool is_base_60(std::string_view text) {
  Scanner scanner(text);
  scanner.take("+-");
  if (scanner.digits() == 0) return false;
  scanner.digits("0123456789_");
  if (!scanner.take(":")) return false;
  do {
    if (!scanner.number(0, 59)) return false;
  } while (scanner.take(":"));
  if (scanner.take(".")) scanner.digits("0123456789_");
  return scanner.at_end();
}

bool is_timestamp(std::string_view text) {
  constexpr int kDays[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  Scanner scanner(text);
  if (!scanner.number(0, 9999, 4) || text.size() < 5 || !is_digit(text[3]) || !scanner.take("-")) return false;
  const int year = scanner.last();
  if (!scanner.number(1, 12) || !scanner.take("-")) return false;
  const int month = scanner.last();
  const bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
  if (!scanner.number(1, kDays[month - 1] + (month == 2 && leap ? 1 : 0))) return false;
  if (scanner.at_end()) return true;
  const bool with_zone = scanner.take("Tt");
  if (!with_zone && !scanner.take(" ")) return false;
  if (!scanner.number(0, 23) || !scanner.take(":") || !scanner.number(0, 59) || !scanner.take(":") || !scanner.number(0, 59)) return false;
  if (scanner.take(".,") && scanner.digits() == 0) return false;
  if (!with_zone || scanner.take("Z")) return scanner.at_end();
  return scanner.take("+-") && scanner.digits("0123456789", 2) == 2 && scanner.take(":") && scanner.digits("0123456789", 2) == 2 && scanner.at_end();
}

/// What decides the style of a text, apart from its meaning.
struct TextShape {
  bool several_lines = false;
  bool plain = true;
  bool single_quoted = true;
  bool literal = true;
};

// Characters that mean something in YAML at the beginning of a plain text, or next to a space.
bool has_indicators(std::string_view text) {
  if (text.starts_with("---") || text.starts_with("...")) return true;
  if (std::string_view("#,[]{}&*!|>'\"%@`").find(text.front()) != std::string_view::npos) return true;
  const auto space_behind = [&](std::size_t at) { return at + 1 == text.size() || text[at + 1] == ' ' || text[at + 1] == '\t'; };
  if (std::string_view("?:-").find(text.front()) != std::string_view::npos && space_behind(0)) return true;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == ':' && space_behind(i)) return true;
    if (text[i] == '#' && (text[i - 1] == ' ' || text[i - 1] == '\n')) return true;
  }
  return false;
}

TextShape shape_of(std::string_view text) {
  TextShape shape;
  if (text.empty()) return {.literal = false};
  const auto is_border = [](char c) { return c == ' ' || c == '\n'; };
  shape.several_lines = text.find('\n') != std::string_view::npos;
  shape.plain = !shape.several_lines && !is_border(text.front()) && !is_border(text.back()) && !has_indicators(text);
  if (text.back() == ' ') shape.literal = false;
  if (text.find("\n ") != std::string_view::npos) shape.single_quoted = false;
  bool special = text.find(" \n") != std::string_view::npos;
  for (std::size_t at = 0; at < text.size() && !special;) {
    const std::size_t length = std::max<std::size_t>(1, base::utf8_sequence(text.substr(at)));
    special = text[at] != '\n' && !is_printable(text.substr(at), length);
    at += length;
  }
  if (special) shape.plain = shape.single_quoted = shape.literal = false;
  return shape;
}

}  // namespace

bool is_printable(std::string_view text, std::size_t length) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  switch (length) {
    case 1: return byte(0) >= 0x20 && byte(0) <= 0x7e;
    case 2: return byte(0) > 0xc2 || byte(1) >= 0xa0;
    case 3: {
      // The byte order mark, what is no character, and the separators of lines and paragraphs.
      const std::string_view character = text.substr(0, 3);
      return character != "\xef\xbb\xbf" && character != "\xef\xbf\xbe" && character != "\xef\xbf\xbf" && character != "\xe2\x80\xa8" &&
             character != "\xe2\x80\xa9";
    }
    default: return false;
  }
}

bool reads_as_string(std::string_view text) {
  if (text.empty() || std::ranges::find(kWords, text) != std::end(kWords)) return false;
  const char first = text.front();
  if (first == '.') return !is_float(text);
  if (!is_digit(first) && first != '+' && first != '-') return true;
  if (is_timestamp(text) || is_base_60(text)) return false;
  std::string digits(text);
  std::erase(digits, '_');
  return !is_integer(digits) && !is_float(digits);
}

ScalarStyle choose_style(std::string_view text, bool is_name) {
  const TextShape shape = shape_of(text);
  if (shape.several_lines) return shape.literal && !is_name ? ScalarStyle::kLiteral : ScalarStyle::kDoubleQuoted;
  if (!reads_as_string(text)) return ScalarStyle::kDoubleQuoted;
  if (shape.plain) return ScalarStyle::kPlain;
  return shape.single_quoted ? ScalarStyle::kSingleQuoted : ScalarStyle::kDoubleQuoted;
}

}  // namespace etcdpp::kubernetes
