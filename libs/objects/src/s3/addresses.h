#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

namespace etcdpp::objects {

/// The addresses of buckets and servers. These functions are pure.

/// "s3://BUCKET/PREFIX". As for AWS's own program, nothing in it is percent-encoded.
struct Location {
  std::string bucket;
  /// It is empty, or ends with "/".
  std::string prefix;
};
/// Errors: kBadName.
base::Result<Location> parse_location(std::string_view place);

/// "http[s]://HOST[:PORT][/PATH]".
struct Endpoint {
  bool secure = true;
  /// The value of the header Host. It lacks the port if that is the usual one.
  std::string authority{};
  /// It does not end with "/".
  std::string path{};

  /// For net::HttpClient, which needs the port.
  std::string url() const;
};
std::optional<Endpoint> parse_endpoint(std::string_view url);
/// AWS's own server for "s3" or "sts".
Endpoint aws_endpoint(std::string_view service, const std::string& region);
/// Whether the text can be a part of a host name.
bool is_region(std::string_view text);

enum class AddressStyle { kAuto, kPath, kVirtual };
/// Puts the bucket into the host name or into the path. `configured` is empty for AWS itself. kAuto chooses the host
/// name only there, and only if AWS's certificate covers it.
Endpoint bucket_endpoint(const std::optional<Endpoint>& configured, const std::string& region, AddressStyle style,
                         const std::string& bucket);

/// Percent-encodes all but letters, digits, "-._~" and `kept`, as a signature demands.
std::string uri_encoded(std::string_view text, std::string_view kept = "");
/// The reverse, with "+" for a blank.
std::optional<std::string> uri_decoded(std::string_view text);

using Query = std::map<std::string, std::string>;
/// "a=1&b=", in the order that a signature demands.
std::string query_text(const Query& query);

}  // namespace etcdpp::objects
