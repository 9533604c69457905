#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace etcdpp::config {

/// Go's strconv.ParseBool. It accepts 1, t, T, true, TRUE and True, and the same forms of false.
std::optional<bool> parse_go_bool(std::string_view text);

enum class NumberError { kNone, kSyntax, kRange };

/// Go's strconv.ParseInt and ParseUint. With base 0 they accept decimal numbers, the prefixes 0x, 0o and 0b, a leading
/// 0 for octal numbers, and '_' between digits.
NumberError parse_go_unsigned(std::string_view text, std::uint64_t& out, unsigned base = 0);
NumberError parse_go_signed(std::string_view text, std::int64_t& out, unsigned base = 0);

}  // namespace etcdpp::config
