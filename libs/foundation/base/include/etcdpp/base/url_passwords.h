#pragma once

#include <string>
#include <string_view>

namespace etcdpp::base {

/// What a log may show of any text: "dial http://ann:sesame@host" becomes "dial http://ann:***@host". A URL ends at a
/// blank, or where the next one begins. Text without such a password stays as it is. The time is linear.
std::string without_url_passwords(std::string_view text);

/// The same for a value that is meant to be one URL without secrets, but may be malformed. In doubt it hides more: all
/// from the first colon after the scheme to the last "@", a user without a password, which is often a token, and a
/// query or a fragment.
std::string url_without_secrets(std::string_view url);

}  // namespace etcdpp::base
