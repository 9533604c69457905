#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/go_quote.h>
#include <etcdpp/config/duration.h>

/// These functions write and read text as Go's standard library does, because users of etcdctl parse its output.
namespace etcdpp::ctl {

using base::go_quote;
using base::hex;
using config::go_duration;

/// Reads a Go string literal ("…" with escapes, or `…`) at the start of `text`, and removes it. If there is none, it
/// returns false and leaves `text` unchanged.
bool take_go_string(std::string_view& text, std::string& out);

/// A string as Go's encoding/json writes it: <, > and & are escaped, and bytes that are not UTF-8 are replaced by
/// \ufffd.
std::string json_quote(std::string_view bytes);

/// Every byte as \xNN. This is the format of --hex.
std::string hex_escape(std::string_view bytes);

/// An id in 16 hexadecimal digits. hex() leaves out the leading zeros.
std::string hex16(std::uint64_t id);

/// These correspond to strconv.ParseInt and ParseUint. Base 0 accepts the prefixes 0x, 0o and 0b. The error
/// has Go's text.
std::expected<std::int64_t, std::string> parse_int(std::string_view text, int base);
std::expected<std::uint64_t, std::string> parse_uint(std::string_view text, int base);

}  // namespace etcdpp::ctl
