#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace etcdpp::base {

/// The text without ASCII white space around it.
constexpr std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kWhiteSpace = " \t\r\n\v\f";
  text.remove_prefix(std::min(text.find_first_not_of(kWhiteSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kWhiteSpace) + 1);
}

/// Removes the first line or item from `text`, and returns it without its separator.
constexpr std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view item = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(item.size() + 1, text.size()));
  return item;
}

/// Changes only ASCII letters.
inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return lower;
}

std::string joined(const auto& texts, std::string_view separator) {
  std::string whole;
  for (const auto& text : texts) whole.append(separator).append(text);
  return whole.erase(0, separator.size());
}

/// Replaces each occurrence of `old`, which must not be empty.
inline std::string replaced(std::string text, std::string_view old, std::string_view replacement) {
  for (std::size_t at = 0; (at = text.find(old, at)) != std::string::npos; at += replacement.size())
    text.replace(at, old.size(), replacement);
  return text;
}

}  // namespace etcdpp::base
