#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace etcdpp::objects {

struct Credentials {
  std::string key_id{};
  std::string secret{};
  /// Only temporary credentials have one.
  std::string session_token{};
  friend bool operator==(const Credentials&, const Credentials&) = default;
};

/// The names are in lower case.
using Headers = std::map<std::string, std::string>;

/// What a signature covers. The path and the query are encoded as they are sent.
struct Signable {
  std::string_view method;
  std::string_view path;
  std::string_view query;
  std::string_view body;
  std::string_view service = "s3";
};

/// Signs a request with AWS's Signature Version 4, by adding to `headers`, which must have "host".
void sign(const Signable& request, const Credentials& credentials, const std::string& region,
          std::int64_t wall_milliseconds, Headers& headers);

/// The value of the header Content-MD5, or "" if OpenSSL has no MD5.
std::string content_md5(std::string_view body);

}  // namespace etcdpp::objects
