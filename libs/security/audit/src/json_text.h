#pragma once

#include <string>
#include <string_view>

namespace etcdpp::audit {

/// Any bytes as a JSON string that shows them without doubt. UTF-8 stays as it is, and control characters get JSON's
/// escapes. A byte that is not UTF-8 becomes the four characters `\xNN`, and so does a backslash before an x. After
/// kLongestText bytes, `\x...` stands for the rest. The password of a URL becomes `***`.
std::string json_text(std::string_view bytes);

}  // namespace etcdpp::audit
