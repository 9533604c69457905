#include <etcdpp/packing/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::packing {
namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kBadKey:
      return "a key cannot be used";
    case Errc::kNoIdentity:
      return "the data are encrypted";
    case Errc::kDamaged:
      return "the data are corrupt or truncated";
    case Errc::kLibrary:
      return "a library has failed";
  }
  return "unknown error";
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::ErrorCategory category("packing", message_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::packing
