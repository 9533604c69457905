#pragma once

#include <cstdint>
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
  /// In lower case, and without the brackets of an IPv6 address.
  std::string host() const;
  std::uint16_t port() const;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};
std::optional<Endpoint> parse_endpoint(std::string_view url);
/// The 4 or 16 bytes of an IP address, or "" for any other text.
std::string ip_bytes(const std::string& host);

/// Which of AWS's endpoints in a region is meant.
struct EndpointVariant {
  bool fips = false;
  bool dual_stack = false;
};
/// AWS's own server for "s3" or "sts", in the partition of the region.
Endpoint aws_endpoint(std::string_view service, const std::string& region, EndpointVariant variant = {});
/// Whether the text can be a part of a host name.
bool is_region(std::string_view text);

enum class AddressStyle { kAuto, kPath, kVirtual };
/// Puts the bucket into the host name or into the path. `configured` is empty for AWS itself. kAuto chooses the host
/// name only there. The path is used for an IP address, and for a bucket that AWS's certificate does not cover.
Endpoint bucket_endpoint(const std::optional<Endpoint>& configured, const std::string& region, AddressStyle style,
                         const std::string& bucket, EndpointVariant variant = {});

/// Percent-encodes all but letters, digits, "-._~" and `kept`, as a signature demands.
std::string uri_encoded(std::string_view text, std::string_view kept = "");
/// The reverse, with "+" for a blank.
std::optional<std::string> uri_decoded(std::string_view text);

using Query = std::map<std::string, std::string>;
/// "a=1&b=", in the order that a signature demands.
std::string query_text(const Query& query);

}  // namespace etcdpp::objects
