#pragma once

#include <string>
#include <string_view>

namespace etcdpp::base {

/// A string as Go's %q writes it: in double quotes, with Go's escapes. Bytes that are not UTF-8 are written as \xNN.
std::string go_quote(std::string_view bytes);

}  // namespace etcdpp::base
