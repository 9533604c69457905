#pragma once

#include <system_error>

namespace etcdpp::packing {

/// Why a stream cannot be packed or unpacked. No error contains a secret key.
enum class Errc {
  kBadKey = 1,  // a recipient or an identity is malformed
  kNoIdentity,  // the stream is encrypted, and none of the identities opens it
  kDamaged,     // the stream is corrupt or truncated
  kLibrary,     // OpenSSL or zstd lacks memory or an algorithm
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::packing

template <>
struct std::is_error_code_enum<etcdpp::packing::Errc> : std::true_type {};
