#include <etcdpp/base/result.h>

namespace etcdpp::base {

namespace {

std::string followed_by_step(const std::string& text, const std::string& step) {
  if (text.empty() || step.empty()) return text + step;
  return text + (step.front() >= 'a' && step.front() <= 'z' ? "; " : ". ") + step;
}

}  // namespace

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

Error Error::with_context(std::string where) const {
  return Error(code, std::move(where)).with_next_step(next_step);
}

std::string Error::details() const {
  return followed_by_step(context, next_step);
}

std::string Error::cause() const {
  return context.empty() ? code.message() : code.message() + ": " + context;
}

std::string Error::message() const {
  return followed_by_step(cause(), next_step);
}

}  // namespace etcdpp::base
