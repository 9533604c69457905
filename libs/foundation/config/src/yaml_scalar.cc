#include "yaml_scalar.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <initializer_list>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/go_quote.h>
#include <etcdpp/config/go_numbers.h>

namespace etcdpp::config {
namespace {

using ScalarKind = YamlValue::Kind;

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, text) != words.end();
}

/// JSON has one type of numbers, so a fraction without a remainder is an integer.
bool resolve_number(std::string text, YamlValue& scalar) {
  if (text.front() == '_' || text.find_first_not_of("0123456789abcdefABCDEFxXoO+-._") != std::string::npos)
    return false;
  std::erase(text, '_');
  scalar.kind = ScalarKind::kInteger;
  if (std::int64_t n = 0; parse_go_signed(text, n) == NumberError::kNone) {
    scalar.value = std::to_string(n);
    return true;
  }
  if (std::uint64_t n = 0; parse_go_unsigned(text, n) == NumberError::kNone) {
    scalar.value = std::to_string(n);
    return true;
  }
  const char* const end = text.data() + text.size();
  const char* const begin = text.data() + (text.starts_with('+') && !text.starts_with("+-") ? 1 : 0);
  double number = 0;
  if (const auto read = std::from_chars(begin, end, number); read.ec != std::errc() || read.ptr != end) return false;
  if (number != std::trunc(number) || std::abs(number) >= 1e21) {
    scalar.kind = ScalarKind::kFraction;
    return true;
  }
  std::array<char, 32> digits{};
  scalar.value.assign(digits.data(), std::to_chars(digits.begin(), digits.end(), number, std::chars_format::fixed).ptr);
  return true;
}

void resolve_plain(YamlValue& scalar) {
  const std::string& text = scalar.written;
  const bool yes = is_one_of(text, {"y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE"});
  if (yes || is_one_of(text, {"n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE"})) {
    scalar.kind = ScalarKind::kBoolean;
    scalar.value = yes ? "true" : "false";
  } else if (is_one_of(text, {"", "~", "null", "Null", "NULL"})) {
    scalar.kind = ScalarKind::kNull;
  } else if (!resolve_number(text, scalar)) {
    scalar.kind = ScalarKind::kText;
  }
}

bool is_no_json_number(std::string_view text) {
  if (is_one_of(text, {".nan", ".NaN", ".NAN"})) return true;
  if (text.starts_with('+') || text.starts_with('-')) text.remove_prefix(1);
  return is_one_of(text, {".inf", ".Inf", ".INF"});
}

}  // namespace

std::optional<std::string> resolve_scalar(std::string_view tag, bool plain, YamlValue& scalar) {
  constexpr std::string_view kStandard = "tag:yaml.org,2002:";
  const std::string_view type = tag.starts_with(kStandard) ? tag.substr(kStandard.size()) : "";
  const bool typed = is_one_of(type, {"null", "bool", "int", "float"});
  scalar.kind = ScalarKind::kText;
  scalar.value = scalar.written;
  if (type == "binary") {
    scalar.value.clear();
    if (!base::decode_base64(scalar.written, scalar.value)) return "!!binary value contains invalid base64 data";
  }
  if (!typed && (!plain || !tag.empty())) return std::nullopt;
  if (is_no_json_number(scalar.written)) return "unsupported value " + scalar.written + "; put it in quotes";
  resolve_plain(scalar);
  const bool fits = type == "null"   ? scalar.kind == ScalarKind::kNull
                    : type == "bool" ? scalar.kind == ScalarKind::kBoolean
                                     : scalar.kind == ScalarKind::kInteger ||
                                           (type == "float" && scalar.kind == ScalarKind::kFraction);
  if (typed && !fits) return "cannot decode " + base::go_quote(scalar.written) + " as a !!" + std::string(type);
  return std::nullopt;
}

}  // namespace etcdpp::config
