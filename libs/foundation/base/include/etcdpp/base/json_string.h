#pragma once

#include <string>
#include <string_view>

namespace etcdpp::base {

/// Writers of JSON differ in what they escape. Where a program or a hash compares our bytes with etcd's, we must differ
/// in the same way. The default is that of Go's encoding/json.
struct JsonStyle {
  /// The control characters that are written as a backslash and a letter. The others get four hexadecimal digits.
  std::string_view named = "\b\f\n\r\t";
  /// What stands for each byte that is not UTF-8.
  std::string_view replacement = "\\ufffd";
  bool html = true;  ///< escape <, >, & and the line separators of JavaScript
  bool del = false;  ///< escape U+007F
  bool c1 = false;   ///< escape U+0080 to U+009F, which also control terminals
};

/// Appends `text` in double quotes.
void append_json_string(std::string_view text, const JsonStyle& style, std::string& out);
std::string json_string(std::string_view text, const JsonStyle& style = {});

}  // namespace etcdpp::base
