#pragma once

#include <system_error>

namespace etcdpp::objects {

/// The errors of a Store. The context names the bucket, the object and the server's reason, and never a secret.
/// A directory store also returns system errors.
enum class Errc {
  kBadName = 1,  // the address of a bucket or the name of an object is malformed
  kBadSettings,  // the AWS configuration is invalid or has no credentials
  kNotFound,     // there is no such object
  kRefused,      // the server refused the request, and a retry would not help
  kUnavailable,  // the server was unreachable or failed in every attempt
  kChanged,      // the object was replaced while it was read
  kCancelled,    // StoreOptions::cancelled has returned true
  kOutage,       // the whole store was unavailable for longer than StoreOptions::outage_timeout
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::objects

template <>
struct std::is_error_code_enum<etcdpp::objects::Errc> : std::true_type {};
