#pragma once

#include <cstdint>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>

/// The parsers for the times and durations that people type, in every command and in the configuration file
/// (docs/operations/configuration.md). They are pure. The settings that etcd has keep parse_go_duration().
namespace etcdpp::config {

/// Reads Go's syntax with one more unit, `d` for 24 hours: "90s", "7d", "1d12h", "1.5d", "0". The context of the error
/// says what is wrong.
base::Result<base::Duration> parse_duration(std::string_view text);

struct TypedTime {
  std::int64_t wall_milliseconds = 0;  ///< since 1970
  bool is_relative = false;            ///< The text was a duration, so it means another time at each run.
};

/// Reads a date and a time with a zone, or a duration before `now_milliseconds`. It takes ISO 8601, "@" with the
/// seconds since 1970, and what `date`, git, systemd, PostgreSQL and Go print. A zone is UTC or an offset, because
/// names such as CST are ambiguous. The context of the error is a whole message about `flag`, such as "--since".
base::Result<TypedTime> parse_time(std::string_view flag, std::string_view text, std::int64_t now_milliseconds);

}  // namespace etcdpp::config
