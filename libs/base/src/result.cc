#include <etcdpp/base/result.h>

namespace etcdpp::base {

Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

Error Error::with_next_step(std::string step) const {
  Error error(code, context);
  error.next_step = std::move(step);
  return error;
}

std::string Error::cause() const { return context.empty() ? code.message() : code.message() + ": " + context; }

std::string Error::message() const { return next_step.empty() ? cause() : cause() + ". " + next_step; }

}  // namespace etcdpp::base
