#pragma once

#include <cstdint>
#include <system_error>

namespace etcdpp::auth {

/// Why a request is refused. The texts are those that etcd sends to its clients, which compare them.
enum class Errc : std::uint8_t {
  kUserEmpty = 1,         ///< etcdserver: user name is empty
  kUserNotFound,          ///< etcdserver: user name not found
  kUserAlreadyExists,     ///< etcdserver: user name already exists
  kRoleEmpty,             ///< etcdserver: role name is empty
  kRoleNotFound,          ///< etcdserver: role name not found
  kRoleAlreadyExists,     ///< etcdserver: role name already exists
  kRoleNotGranted,        ///< etcdserver: role is not granted to the user
  kPermissionNotGiven,    ///< etcdserver: permission not given
  kPermissionNotGranted,  ///< etcdserver: permission is not granted to the role
  kPermissionDenied,      ///< etcdserver: permission denied
  kOldRevision,           ///< etcdserver: revision of auth store is old
  kRootUserMissing,       ///< etcdserver: root user does not exist
  kRootRoleMissing,       ///< etcdserver: root user does not have root role
  kInvalidManagement,     ///< etcdserver: invalid auth management
  kNotEnabled,            ///< etcdserver: authentication is not enabled
  kAuthenticationFailed,  ///< etcdserver: authentication failed, invalid user ID or password
  kNoPasswordUser,        ///< auth: authentication failed, password was given for no password user
  kInvalidToken,          ///< etcdserver: invalid auth token
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::auth

template <>
struct std::is_error_code_enum<etcdpp::auth::Errc> : std::true_type {};
