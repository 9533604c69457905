#include <etcdpp/inspect/log/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::inspect::log {

namespace {
std::string message_of(Errc code) {
  switch (code) {
    case Errc::kBadFilter: return "this request is not possible";
    case Errc::kTargetExists: return "the output directory is not empty; name a new one";
    case Errc::kNoWitness: return "no database belongs to the log";
    case Errc::kMisfit: return "the database contradicts the log";
  }
  return "inspect: unknown error";
}
}  // namespace

std::error_code make_error_code(Errc e) {
  static const base::ErrorCategory category("inspect", message_of);
  return {static_cast<int>(e), category};
}

}  // namespace etcdpp::inspect::log
