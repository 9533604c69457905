#pragma once

#include <string>
#include <system_error>

namespace etcdpp::base {

/// The category of an enumeration of errors. A library makes one, and keeps it in a static variable:
///
///     std::error_code make_error_code(Errc code) {
///       static const base::ErrorCategory category("wal", message_of);
///       return {static_cast<int>(code), category};
///     }
template <typename Code>
class ErrorCategory final : public std::error_category {
 public:
  constexpr ErrorCategory(const char* library, std::string (*message_of)(Code))
      : name_(library), message_of_(message_of) {}

  const char* name() const noexcept override { return name_; }
  std::string message(int code) const override { return message_of_(static_cast<Code>(code)); }

 private:
  const char* name_;
  std::string (*message_of_)(Code);
};

}  // namespace etcdpp::base
