#include <etcdpp/net/clean_path.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "basics/ascii.h"
#include "http1_parser.h"

namespace etcdpp::net {
namespace {

/// `path` begins with a slash. A slash at its end stays. The result is empty if the path leads above the root.
std::optional<std::string> without_dot_segments(std::string_view path) {
  std::string clean;
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view segment = rest.substr(0, rest.find('/', 1));
    rest.remove_prefix(segment.size());
    if (segment == "/..") {
      if (clean.empty()) return std::nullopt;
      clean.resize(clean.rfind('/'));
    } else if (segment != "/" && segment != "/.") {
      clean.append(segment);
    }
  }
  if (clean.empty() || path.ends_with('/')) clean.push_back('/');
  return clean;
}

/// Encodes what a URL must not contain. Browsers would take a backslash for the second slash before a host.
std::string as_location(std::string_view target) {
  constexpr std::string_view kPunctuation = "-._~!$&'()*+,;=:@/?%";
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string location;
  for (const char c : target) {
    const auto byte = static_cast<unsigned char>(c);
    if (ascii_alnum(c) || kPunctuation.contains(c)) {
      location.push_back(c);
    } else {
      location.append({'%', kDigits[byte / 16], kDigits[byte % 16]});
    }
  }
  return location;
}

}  // namespace

std::optional<HttpResponse> redirect_to_clean_path(const HttpRequest& request) {
  // Encoded slashes and dots are data, so this looks at the path as it was sent.
  const std::string_view target = without_origin(request.target);
  const std::string_view path = target.substr(0, target.find('?'));
  if (!path.starts_with('/') || !(path.contains("//") || path.contains("/."))) return std::nullopt;
  std::optional<std::string> clean = without_dot_segments(path);
  if (!clean || *clean == path) return std::nullopt;
  HttpResponse response = HttpResponse::text(307, "Temporary Redirect\n");
  response.headers.emplace_back("Location", as_location(clean->append(target.substr(path.size()))));
  return response;
}

}  // namespace etcdpp::net
