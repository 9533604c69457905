#pragma once

#include <string_view>

namespace etcdpp::auth {

/// The two rows of the bucket `auth`: one byte that is 1 or 0, and a big-endian number of eight bytes.
inline constexpr std::string_view kEnabledKey = "authEnabled";
inline constexpr std::string_view kRevisionKey = "authRevision";

}  // namespace etcdpp::auth
