#include <etcdpp/config/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::config {

namespace {
std::string message_of(Errc code) {
  switch (code) {
    case Errc::kInvalidUrl: return "invalid URL";
    case Errc::kInvalidInitialCluster: return "invalid initial cluster";
    case Errc::kInvalidFlag: return "invalid flag";
    case Errc::kInvalidFile: return "invalid configuration file";
    case Errc::kInvalidFeatureGate: return "invalid feature gate";
    case Errc::kInvalidConfig: return "invalid configuration";
    case Errc::kNotSupportedYet: return "not supported yet";
    case Errc::kLogOutput: return "cannot log";
  }
  return "unknown configuration error";
}
}  // namespace

std::error_code make_error_code(Errc e) {
  static const base::ErrorCategory category("config", message_of);
  return {static_cast<int>(e), category};
}

}  // namespace etcdpp::config
