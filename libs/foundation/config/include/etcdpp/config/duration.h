#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>

namespace etcdpp::config {

/// Formats a duration as Go does ("1m0s", "100ms", "0s"), because etcd's logs and messages contain this form.
std::string go_duration(base::Duration d);

/// Parses what Go's time.ParseDuration accepts: "300ms", "-1.5h", "2h45m", "0".
base::Result<base::Duration> parse_go_duration(std::string_view text);
/// The same without a sign, but whole days may come first: "7d", "1d12h". The result is empty for any other text.
std::optional<base::Duration> parse_days(std::string_view text);

}  // namespace etcdpp::config
