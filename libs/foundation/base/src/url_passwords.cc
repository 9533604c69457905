#include <etcdpp/base/url_passwords.h>

#include <algorithm>
#include <cstddef>

namespace etcdpp::base {
namespace {

constexpr std::string_view kAfterScheme = "://";
constexpr std::string_view kHidden = "***";
constexpr std::size_t kNowhere = std::string_view::npos;

/// Whether `rest`, which follows a scheme, begins with a host and a path, so that a later "@" is none of a user.
bool begins_with_host(std::string_view rest) {
  const std::string_view first = rest.substr(0, rest.find_first_of("/?#"));
  if (first.contains('@')) return false;
  const std::size_t colon = first.find(':');
  if (colon == kNowhere || first.starts_with('[')) return true;
  const std::string_view port = first.substr(colon + 1);
  return !port.empty() && port.find_first_not_of("0123456789") == kNowhere;
}

}  // namespace

std::string without_url_passwords(std::string_view text) {
  std::string shown;
  for (std::size_t scheme = text.find(kAfterScheme); scheme != kNowhere; scheme = text.find(kAfterScheme)) {
    shown += text.substr(0, scheme + kAfterScheme.size());
    text.remove_prefix(scheme + kAfterScheme.size());
    std::string_view rest = text.substr(0, text.find(kAfterScheme));
    rest = rest.substr(0, rest.find_first_of(" \t\r\n"));
    // People do not escape "@" and "/" in a password, so the last "@" counts.
    const std::size_t at = rest.rfind('@'), colon = rest.find(':');
    if (at == kNowhere || colon > at || begins_with_host(rest)) continue;
    shown.append(text.substr(0, colon + 1)).append(kHidden);
    text.remove_prefix(at);
  }
  return shown.append(text);
}

std::string url_without_secrets(std::string_view url) {
  const std::size_t scheme = url.find(':');
  const bool has_scheme = scheme != kNowhere && url.substr(scheme).starts_with(kAfterScheme);
  std::string shown(url.substr(0, has_scheme ? scheme + kAfterScheme.size() : 0));
  if (shown.find_first_of("?#@") != kNowhere) shown.clear();
  url.remove_prefix(shown.size());
  const std::size_t query = std::min(url.find_first_of("?#"), url.size());
  if (const std::size_t at = url.rfind('@'); at != kNowhere && at > 0) {
    if (const std::size_t colon = url.find(':'); colon < std::min(at, query)) shown += url.substr(0, colon + 1);
    shown += kHidden;
    // Either the password has a "?", or the query has an "@". Each side of it may be the secret.
    if (at > query) return shown;
    shown += url.substr(at, query - at);
  } else {
    shown += url.substr(0, query);
  }
  if (query < url.size()) shown.append(1, url[query]).append(kHidden);
  return shown;
}

}  // namespace etcdpp::base
