#pragma once

#include <string>
#include <string_view>

namespace etcdpp::net {

/// Decodes %XX, and replaces `out` by the result. Returns false at a percent sign that two hexadecimal digits do not
/// follow; `out` then has the text before it. With `form`, as in queries, '+' means a blank, and such a percent sign is
/// taken literally.
bool percent_decode(std::string_view text, bool form, std::string& out);

}  // namespace etcdpp::net
