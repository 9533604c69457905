#include <etcdpp/inspect/log/errc.h>

#include <string>

namespace etcdpp::inspect::log {

namespace {
class Category final : public std::error_category {
 public:
  const char* name() const noexcept override { return "inspect"; }
  std::string message(int code) const override {
    switch (static_cast<Errc>(code)) {
      case Errc::kBadFilter: return "this request is not possible";
      case Errc::kTargetExists: return "the output directory is not empty; name a new one";
      case Errc::kNoWitness: return "no database belongs to the log";
      case Errc::kMisfit: return "the database contradicts the log";
    }
    return "inspect: unknown error";
  }
};
}  // namespace

std::error_code make_error_code(Errc e) {
  static const Category category;
  return {static_cast<int>(e), category};
}

}  // namespace etcdpp::inspect::log
