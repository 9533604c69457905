#include <etcdpp/auth/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::auth {

namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kUserEmpty:
      return "etcdserver: user name is empty";
    case Errc::kUserNotFound:
      return "etcdserver: user name not found";
    case Errc::kUserAlreadyExists:
      return "etcdserver: user name already exists";
    case Errc::kRoleEmpty:
      return "etcdserver: role name is empty";
    case Errc::kRoleNotFound:
      return "etcdserver: role name not found";
    case Errc::kRoleAlreadyExists:
      return "etcdserver: role name already exists";
    case Errc::kRoleNotGranted:
      return "etcdserver: role is not granted to the user";
    case Errc::kPermissionNotGiven:
      return "etcdserver: permission not given";
    case Errc::kPermissionNotGranted:
      return "etcdserver: permission is not granted to the role";
    case Errc::kPermissionDenied:
      return "etcdserver: permission denied";
    case Errc::kOldRevision:
      return "etcdserver: revision of auth store is old";
    case Errc::kRootUserMissing:
      return "etcdserver: root user does not exist";
    case Errc::kRootRoleMissing:
      return "etcdserver: root user does not have root role";
    case Errc::kInvalidManagement:
      return "etcdserver: invalid auth management";
    case Errc::kNotEnabled:
      return "etcdserver: authentication is not enabled";
    case Errc::kAuthenticationFailed:
      return "etcdserver: authentication failed, invalid user ID or password";
    case Errc::kNoPasswordUser:
      return "auth: authentication failed, password was given for no password user";
    case Errc::kInvalidToken:
      return "etcdserver: invalid auth token";
  }
  return "unknown auth error";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("auth", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::auth
