#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::base {

/// These pure functions format and parse timestamps such as "2026-03-01T12:00:00.250Z" (RFC 3339). Milliseconds and
/// microseconds are counted from 1970.

/// In UTC, with three digits after the seconds.
std::string rfc3339(std::int64_t wall_milliseconds);
/// In UTC, with six digits after the seconds, as in the log of etcd.
std::string rfc3339_microseconds(std::int64_t wall_microseconds);

/// Reads a time in any time zone ("+01:00") and returns milliseconds. The text may have up to nine digits after the seconds; those
/// after the third are ignored. The result is empty if the text is not such a time.
std::optional<std::int64_t> parse_rfc3339(std::string_view text);

}  // namespace etcdpp::base
