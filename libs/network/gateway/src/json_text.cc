#include "json_text.h"

#include <algorithm>

#include <etcdpp/base/json_string.h>

namespace etcdpp::gateway {
namespace {

constexpr std::string_view kReplacement = "\xef\xbf\xbd";

}  // namespace

std::size_t plain_prefix(std::string_view text) {
  const auto plain = [](char c) { return static_cast<signed char>(c) >= ' ' && c != '"' && c != '\\'; };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, plain) - text.begin());
}

void append_json_string(std::string_view text, Html html, std::string& out) {
  base::append_json_string(text, {.replacement = kReplacement, .html = html == Html::kEscaped}, out);
}

}  // namespace etcdpp::gateway
