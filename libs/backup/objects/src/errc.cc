#include <etcdpp/objects/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::objects {
namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kBadName:
      return "invalid name";
    case Errc::kBadSettings:
      return "the settings for S3 cannot be used";
    case Errc::kNotFound:
      return "there is no such object";
    case Errc::kRefused:
      return "the server refused the request";
    case Errc::kUnavailable:
    case Errc::kOutage:
      return "the server is not available";
    case Errc::kChanged:
      return "the object was replaced while it was read";
    case Errc::kCancelled:
      return "the transfer was cancelled";
  }
  return "unknown error";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("objects", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::objects
