#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace etcdpp::kubernetes {

/// How a string is written in YAML.
enum class ScalarStyle : std::uint8_t { kPlain, kSingleQuoted, kDoubleQuoted, kLiteral };

/// The style that kubectl chooses for a string. The name of a member must be in one line. The text must be valid UTF-8.
ScalarStyle choose_style(std::string_view text, bool is_name);

/// Whether a parser of YAML 1.1 takes the string for a string if it has no quotes. It does not for "yes", "1e3", "~",
/// "2021-01-01" and the like.
bool reads_as_string(std::string_view text);

/// Whether the character of `length` bytes at the beginning of `text` can be written without an escape.
bool is_printable(std::string_view text, std::size_t length);

}  // namespace etcdpp::kubernetes
