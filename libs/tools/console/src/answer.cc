#include "answer.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "readable.h"

namespace etcdpp::console {

std::string_view parameter(const Question& question, std::string_view name) {
  const auto found = question.parameters.find(name);
  return found == question.parameters.end() ? std::string_view() : std::string_view(found->second);
}

base::Result<std::int64_t> number(const Question& question, std::string_view name) {
  const std::string_view digits = parameter(question, name);
  std::int64_t value = 0;
  if (digits.empty()) return value;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error != std::errc() || end != digits.data() + digits.size() || value < 0)
    return refusal(std::string(name) + " must be a whole number from 0 on, not \"" + std::string(digits) + "\"");
  return value;
}

base::Error refusal(std::string message) {
  return {std::error_code(), std::move(message)};
}

std::string message_of(const base::Error& error) {
  return readable_text(error.code ? error.message() : error.context);
}

Json finding(std::string_view what, const std::vector<std::string>& commands) {
  return {{"what", readable_text(what)}, {"commands", commands}};
}

std::vector<Json> json_lines(std::string_view printed) {
  std::vector<Json> lines;
  while (!printed.empty()) {
    const std::size_t end = std::min(printed.find('\n'), printed.size() - 1) + 1;
    Json line = Json::parse(printed.substr(0, end), nullptr, false);
    if (line.is_object()) lines.push_back(std::move(line));
    printed.remove_prefix(end);
  }
  return lines;
}

std::string json_text(const Json& json) {
  std::string text;
  for (const char c : json.dump(-1, ' ', false, Json::error_handler_t::replace)) {
    if (c == '<') {
      text += "\\u003c";
    } else {
      text += c;
    }
  }
  return text;
}

}  // namespace etcdpp::console
