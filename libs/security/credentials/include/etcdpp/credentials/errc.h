#pragma once

#include <system_error>

namespace etcdpp::credentials {

/// Why a password cannot be hashed, or a token cannot be made. The texts are etcd's where etcd has the error.
enum class Errc {
  kBadTokenOptions = 1,
  kVerifyOnly,
  kCannotSign,
  kPasswordTooLong,
  kPasswordWithZeroByte,
};

std::error_code make_error_code(Errc);

}  // namespace etcdpp::credentials

template <>
struct std::is_error_code_enum<etcdpp::credentials::Errc> : std::true_type {};
