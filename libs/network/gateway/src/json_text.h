#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <etcdpp/base/utf8.h>

namespace etcdpp::gateway {

/// Whether <, >, & and the line separators of JavaScript are escaped. etcd does so in the lines of streams only.
enum class Html : bool { kPlain, kEscaped };

/// Appends a JSON string. Bytes that are not UTF-8 become U+FFFD.
void append_json_string(std::string_view text, Html html, std::string& out);

using base::append_utf8;
using base::utf8_sequence;

/// The length of the ASCII characters at the beginning of `text` that mean themselves in a JSON string.
std::size_t plain_prefix(std::string_view text);

}  // namespace etcdpp::gateway
