#include "json_tokens.h"

#include <algorithm>
#include <charconv>

#include <etcdpp/base/go_quote.h>

#include "json_text.h"

namespace etcdpp::gateway {
namespace {

using Kind = JsonToken::Kind;

/// The largest number of digits of a 64-bit number. It limits what an exponent can make of a short text.
constexpr std::size_t kMostDigits = 20;

Kind kind_of(char first) {
  switch (first) {
    case '{': return Kind::kObject;
    case '}': return Kind::kObjectEnd;
    case '[': return Kind::kArray;
    case ']': return Kind::kArrayEnd;
    case '"': return Kind::kString;
    case 't': return Kind::kTrue;
    case 'f': return Kind::kFalse;
    case 'n': return Kind::kNull;
    default: return Kind::kNumber;
  }
}

bool is_separator(char c) { return c == ',' || c == ':' || c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

std::optional<char32_t> hex_unit(std::string_view digits) {
  unsigned unit = 0;
  const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16);
  if (parsed.ec != std::errc() || parsed.ptr != digits.data() + digits.size()) return std::nullopt;
  return unit;
}

/// Writes a number without exponent and fraction. Empty if that is impossible, or takes too many digits.
std::optional<std::string> without_exponent(std::string_view number) {
  const bool negative = number.starts_with('-');
  if (negative) number.remove_prefix(1);
  const std::size_t mantissa_end = std::min(number.find_first_of("eE"), number.size());
  std::string_view exponent_text = number.substr(std::min(mantissa_end + 1, number.size()));
  number = number.substr(0, mantissa_end);
  const std::size_t point = std::min(number.find('.'), number.size());
  std::string_view whole = number.substr(0, point);
  std::string_view fraction = number.substr(std::min(point + 1, number.size()));
  if (whole == "0") whole = {};
  while (fraction.ends_with('0')) fraction.remove_suffix(1);
  if (whole.empty() && fraction.empty()) return "0";
  std::int32_t exponent = 0;
  if (exponent_text.size() > 1 && exponent_text.starts_with('+')) exponent_text.remove_prefix(1);
  if (!exponent_text.empty() && std::from_chars(exponent_text.data(), exponent_text.data() + exponent_text.size(), exponent).ec != std::errc())
    return std::nullopt;
  std::string digits(whole);
  if (exponent >= 0) {
    const auto shift = static_cast<std::size_t>(exponent);
    if (fraction.size() > shift || whole.size() + shift > kMostDigits) return std::nullopt;
    digits.append(fraction).append(shift - fraction.size(), '0');
  } else {
    const auto shift = static_cast<std::size_t>(-static_cast<std::int64_t>(exponent));
    if (!fraction.empty() || shift > whole.size() || whole.substr(whole.size() - shift).find_first_not_of('0') != std::string_view::npos) return std::nullopt;
    digits.resize(whole.size() - shift);
  }
  return negative ? "-" + digits : digits;
}

/// Whether the last character is white space in Unicode.
bool ends_with_space(std::string_view text) {
  static constexpr std::string_view kSpaces[] = {
      " ", "\t", "\n", "\v", "\f", "\r", "\u0085", "\u00a0", "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005",
      "\u2006", "\u2007", "\u2008", "\u2009", "\u200a", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"};
  return std::ranges::any_of(kSpaces, [text](std::string_view space) { return text.ends_with(space); });
}

/// Whether the character would belong to the number or word before it.
bool continues_word(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '+' || c == '.' || c == '_';
}

template <typename Number>
std::optional<Number> parse_whole(std::string_view number) {
  const auto digits = without_exponent(number);
  if (!digits) return std::nullopt;
  Number value = 0;
  const auto parsed = std::from_chars(digits->data(), digits->data() + digits->size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != digits->data() + digits->size()) return std::nullopt;
  return value;
}

}  // namespace

std::optional<std::int64_t> whole_number(std::string_view number) { return parse_whole<std::int64_t>(number); }
std::optional<std::uint64_t> whole_unsigned_number(std::string_view number) { return parse_whole<std::uint64_t>(number); }

std::optional<std::string_view> leading_number(std::string_view text) {
  if (ends_with_space(text)) return std::nullopt;
  std::size_t at = text.starts_with('-') ? 1 : 0;
  const auto digit = [&text](std::size_t i) { return i < text.size() && text[i] >= '0' && text[i] <= '9'; };
  const auto skip_digits = [&] { while (digit(at)) ++at; };
  if (!digit(at)) return std::nullopt;
  if (text[at] == '0') ++at;
  else skip_digits();
  if (at < text.size() && text[at] == '.' && digit(at + 1)) {
    ++at;
    skip_digits();
  }
  if (at + 1 < text.size() && (text[at] == 'e' || text[at] == 'E')) {
    ++at;
    if (text[at] == '+' || text[at] == '-') ++at;
    skip_digits();
  }
  if (at < text.size() && continues_word(text[at])) return std::nullopt;
  return text.substr(0, at);
}

void JsonTokens::skip_separators() {
  while (at_ < value_.size() && is_separator(value_[at_])) ++at_;
}

void JsonTokens::skip_word() {
  while (at_ < value_.size() && !is_separator(value_[at_]) && value_[at_] != ']' && value_[at_] != '}') ++at_;
}

JsonToken::Kind JsonTokens::peek() {
  skip_separators();
  return kind_of(value_[at_]);
}

bool JsonTokens::take_null() {
  if (peek() != Kind::kNull) return false;
  at_ += 4;
  return true;
}

std::expected<JsonToken, std::string> JsonTokens::next() {
  JsonToken token{.kind = peek(), .at = at_, .raw = {}, .text = {}};
  if (token.kind == Kind::kString) {
    if (const auto read = read_string(token); !read) return std::unexpected(read.error());
  } else if (token.kind >= Kind::kNumber) {
    skip_word();
  } else {
    ++at_;
  }
  token.raw = value_.substr(token.at, at_ - token.at);
  return token;
}

std::expected<void, std::string> JsonTokens::read_string(JsonToken& token) {
  ++at_;
  while (true) {
    const std::string_view rest = value_.substr(at_);
    if (rest.front() == '"') break;
    if (const std::size_t plain = plain_prefix(rest); plain > 0) {
      token.text.append(rest.substr(0, plain));
      at_ += plain;
      continue;
    }
    if (rest.front() != '\\') {
      const std::size_t length = utf8_sequence(rest);
      if (length == 0) return std::unexpected(syntax_error(token.at, "invalid UTF-8 in string"));
      token.text.append(rest.substr(0, length));
      at_ += length;
      continue;
    }
    if (rest[1] != 'u') {
      static constexpr std::string_view kNames = "bfnrt", kMeanings = "\b\f\n\r\t";
      const std::size_t name = kNames.find(rest[1]);
      token.text.push_back(name == std::string_view::npos ? rest[1] : kMeanings[name]);
      at_ += 2;
      continue;
    }
    char32_t point = *hex_unit(rest.substr(2, 4));
    at_ += 6;
    if (point >= 0xd800 && point < 0xe000) {
      const std::string_view low = rest.substr(6, 6);
      if (low.size() < 6) return std::unexpected("unexpected EOF");
      const auto unit = low.starts_with("\\u") ? hex_unit(low.substr(2)) : std::nullopt;
      if (point >= 0xdc00 || !unit || *unit < 0xdc00 || *unit >= 0xe000) {
        return std::unexpected(syntax_error(token.at, "invalid escape code " + base::go_quote(low) + " in string"));
      }
      point = 0x10000 + ((point - 0xd800) << 10) + (*unit - 0xdc00);
      at_ += 6;
    }
    append_utf8(point, token.text);
  }
  ++at_;
  return {};
}

std::expected<void, std::string> JsonTokens::skip_value() {
  std::size_t open = 0;
  JsonToken text{};
  do {
    switch (peek()) {
      case Kind::kObject:
      case Kind::kArray: ++open, ++at_; break;
      case Kind::kObjectEnd:
      case Kind::kArrayEnd: --open, ++at_; break;
      case Kind::kString:
        text.at = at_;
        text.text.clear();
        if (auto read = read_string(text); !read) return read;
        break;
      default: skip_word();
    }
  } while (open > 0);
  return {};
}

std::string JsonTokens::fault(std::size_t at, std::string_view what) const {
  const std::string_view before = value_.substr(0, at);
  const std::size_t line_begin = before.rfind('\n') == std::string_view::npos ? 0 : before.rfind('\n') + 1;
  std::size_t column = 1;
  for (std::string_view line = before.substr(line_begin); !line.empty(); ++column) line.remove_prefix(std::max<std::size_t>(utf8_sequence(line), 1));
  return "(line " + std::to_string(std::ranges::count(before, '\n') + 1) + ":" + std::to_string(column) + "): " + std::string(what);
}

}  // namespace etcdpp::gateway
