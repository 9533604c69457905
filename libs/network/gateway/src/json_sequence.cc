#include "json_sequence.h"

#include <etcdpp/base/go_quote.h>

#include "json_text.h"

namespace etcdpp::gateway {
namespace {

const std::string kUnexpectedEnd = "unexpected EOF";

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_hex(char c) { return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F'); }

}  // namespace

std::unexpected<std::string> JsonSequence::invalid(std::string_view where) const {
  if (ended()) return std::unexpected(kUnexpectedEnd);
  std::string character;
  if (body_[at_] == '\'') {
    character = "\\'";
  } else if (body_[at_] == '"') {
    character = "\"";
  } else {
    // Go takes the byte for a code point.
    append_utf8(static_cast<unsigned char>(body_[at_]), character);
    character = base::go_quote(character);
    character = character.substr(1, character.size() - 2);
  }
  return std::unexpected("invalid character '" + character + "' " + std::string(where));
}

void JsonSequence::skip_space() {
  while (!ended() && (body_[at_] == ' ' || body_[at_] == '\t' || body_[at_] == '\r' || body_[at_] == '\n')) ++at_;
}

std::expected<std::optional<std::string_view>, std::string> JsonSequence::next() {
  skip_space();
  if (ended()) return std::nullopt;
  const std::size_t begin = at_;
  open_.clear();
  auto expected = Expected::kValue;
  do {
    skip_space();
    Checked checked;
    switch (expected) {
      case Expected::kValue:
      case Expected::kValueOrEnd: checked = read_value(expected); break;
      case Expected::kKey:
      case Expected::kKeyOrEnd: checked = read_key(expected); break;
      case Expected::kComma: checked = read_comma(expected); break;
    }
    if (!checked) return std::unexpected(std::move(checked.error()));
  } while (!open_.empty());
  return body_.substr(begin, at_ - begin);
}

JsonSequence::Checked JsonSequence::open(char bracket, Expected& expected) {
  if (open_.size() == kMaxDepth) return invalid("exceeded max depth");
  open_.push_back(bracket);
  ++at_;
  expected = bracket == '{' ? Expected::kKeyOrEnd : Expected::kValueOrEnd;
  return {};
}

JsonSequence::Checked JsonSequence::read_value(Expected& expected) {
  const char c = ended() ? '\0' : body_[at_];
  if (c == '{' || c == '[') return open(c, expected);
  if (c == ']' && expected == Expected::kValueOrEnd) return read_comma(expected);
  expected = Expected::kComma;
  if (c == '"') return read_string();
  if (c == '-' || is_digit(c)) return read_number();
  if (c == 't') return read_literal("true");
  if (c == 'f') return read_literal("false");
  if (c == 'n') return read_literal("null");
  return invalid("looking for beginning of value");
}

JsonSequence::Checked JsonSequence::read_key(Expected& expected) {
  if (!ended() && body_[at_] == '}' && expected == Expected::kKeyOrEnd) return read_comma(expected);
  if (ended() || body_[at_] != '"') return invalid("looking for beginning of object key string");
  if (auto checked = read_string(); !checked) return checked;
  skip_space();
  if (ended() || body_[at_] != ':') return invalid("after object key");
  ++at_;
  expected = Expected::kValue;
  return {};
}

JsonSequence::Checked JsonSequence::read_comma(Expected& expected) {
  const bool in_object = open_.back() == '{';
  const char c = ended() ? '\0' : body_[at_];
  if (c == ',' ) {
    expected = in_object ? Expected::kKey : Expected::kValue;
  } else if (c == (in_object ? '}' : ']')) {
    open_.pop_back();
    expected = Expected::kComma;
  } else {
    return invalid(in_object ? "after object key:value pair" : "after array element");
  }
  ++at_;
  return {};
}

JsonSequence::Checked JsonSequence::read_string() {
  for (++at_;; ++at_) {
    at_ += plain_prefix(body_.substr(at_));
    if (ended()) break;
    const char c = body_[at_];
    if (c == '"') {
      ++at_;
      return {};
    }
    if (static_cast<unsigned char>(c) < 0x20) return invalid("in string literal");
    if (c != '\\') continue;
    ++at_;
    if (ended() || !std::string_view("\"\\/bfnrtu").contains(body_[at_])) return invalid("in string escape code");
    if (body_[at_] != 'u') continue;
    for (int i = 0; i < 4; ++i) {
      ++at_;
      if (ended() || !is_hex(body_[at_])) return invalid("in \\u hexadecimal character escape");
    }
  }
  return std::unexpected(kUnexpectedEnd);
}

JsonSequence::Checked JsonSequence::read_digits(std::string_view where) {
  if (ended() || !is_digit(body_[at_])) return invalid(where);
  while (!ended() && is_digit(body_[at_])) ++at_;
  return {};
}

JsonSequence::Checked JsonSequence::read_number() {
  if (body_[at_] == '-') ++at_;
  if (!ended() && body_[at_] == '0') {
    ++at_;
  } else if (auto checked = read_digits("in numeric literal"); !checked) {
    return checked;
  }
  if (!ended() && body_[at_] == '.') {
    ++at_;
    if (auto checked = read_digits("after decimal point in numeric literal"); !checked) return checked;
  }
  if (!ended() && (body_[at_] == 'e' || body_[at_] == 'E')) {
    ++at_;
    if (!ended() && (body_[at_] == '+' || body_[at_] == '-')) ++at_;
    if (auto checked = read_digits("in exponent of numeric literal"); !checked) return checked;
  }
  return {};
}

JsonSequence::Checked JsonSequence::read_literal(std::string_view word) {
  for (const char expected : word) {
    if (ended() || body_[at_] != expected) return invalid("in literal " + std::string(word) + " (expecting '" + expected + "')");
    ++at_;
  }
  return {};
}

}  // namespace etcdpp::gateway
