#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace etcdpp::base {

/// The length of the valid UTF-8 sequence at the beginning of `text`, or 0 if there is none (RFC 3629; Unicode, table 3-7).
std::size_t utf8_sequence(std::string_view text);
/// Whether the whole text is valid UTF-8.
bool is_utf8(std::string_view text);
/// Appends a code point in UTF-8.
void append_utf8(char32_t point, std::string& out);

}  // namespace etcdpp::base
