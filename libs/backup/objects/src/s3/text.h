#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::objects {

/// These pure functions parse the values of settings.

/// As in botocore, every value but "true", in any case, is false.
bool is_true(std::string_view value);
/// Whether the text is printable ASCII without blanks, and so is safe in a header or a request line.
bool is_visible_ascii(std::string_view text);

/// Splits at blanks, with the quotes and backslashes of a shell. Nothing is expanded. The result is empty if a quote is
/// not closed.
std::optional<std::vector<std::string>> split_words(std::string_view text);

}  // namespace etcdpp::objects
