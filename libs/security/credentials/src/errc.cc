#include <etcdpp/credentials/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::credentials {

namespace {
std::string message_of(Errc code) {
  switch (code) {
    case Errc::kBadTokenOptions:
      return "auth: invalid auth options";
    case Errc::kVerifyOnly:
      return "auth: token signing attempted with verify-only key";
    case Errc::kCannotSign:
      return "auth: the token cannot be signed with this key";
    case Errc::kPasswordTooLong:
      return "bcrypt: password length exceeds 72 bytes";
    case Errc::kPasswordWithZeroByte:
      return "bcrypt: a password must not contain a zero byte";
  }
  return "unknown credentials error";
}
}  // namespace

std::error_code make_error_code(Errc e) {
  static const base::ErrorCategory category("credentials", message_of);
  return {static_cast<int>(e), category};
}

}  // namespace etcdpp::credentials
