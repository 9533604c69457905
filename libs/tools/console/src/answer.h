#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include <etcdpp/base/result.h>
#include <etcdpp/console/console.h>

namespace etcdpp::console {

using Json = nlohmann::json;
using Answer = base::Result<Json>;

/// The most rows in one answer.
inline constexpr std::size_t kRows = 100;

/// A parameter, or an empty text if the question has none of that name.
std::string_view parameter(const Question& question, std::string_view name);
/// A parameter as a number that is not negative. Without the parameter, it is 0.
base::Result<std::int64_t> number(const Question& question, std::string_view name);

/// An error of which the page shows only `message`.
base::Error refusal(std::string message);
/// The message of an error, as the page shows it.
std::string message_of(const base::Error& error);

/// Something that is wrong, with the commands that help. `status` prints its problems in this form.
Json finding(std::string_view what, const std::vector<std::string>& commands = {});

/// Parses what a command has printed with `-o json`: one value in each line.
std::vector<Json> json_lines(std::string_view printed);
/// JSON that can stand inside an element of HTML, because it has no `<`.
std::string json_text(const Json& json);

}  // namespace etcdpp::console
