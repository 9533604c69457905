#pragma once

#include <expected>
#include <string>
#include <system_error>
#include <utility>

namespace etcdpp::base {

/// Why an operation failed: an error code of the library that failed, and a context with the file, offset or index for
/// the operator.
///
/// Each library has an `enum class Errc` with its own std::error_category. Callers compare `error.code ==
/// mvcc::Errc::kCompacted` and never the text. The text of a code is etcd's where clients compare it.
struct Error {
  std::error_code code;
  std::string context;
  /// What the operator should do, without the last full stop. An outer layer that knows better replaces it, so a
  /// message never gives two recipes. It follows the cause as a new sentence, or after "; " if it begins in lower case.
  std::string next_step;

  Error(std::error_code c, std::string where = {}) : code(c), context(std::move(where)) {}
  template <typename Enum>
    requires std::is_error_code_enum_v<Enum>
  Error(Enum e, std::string where = {}) : code(make_error_code(e)), context(std::move(where)) {}

  // Not inline, because nearly every function would contain them.
  Error(const Error& other);
  Error(Error&& other) noexcept;
  Error& operator=(const Error& other);
  Error& operator=(Error&& other) noexcept;
  ~Error();

  /// The same error with this next step in place of its own.
  Error with_next_step(std::string step) const;
  /// The same code and next step, with another context.
  Error with_context(std::string where) const;

  /// The text of the code, followed by the context if there is one: "text: context".
  std::string cause() const;
  /// The cause, followed by the next step if there is one: "text: context. Next step".
  std::string message() const;
  /// The message without the text of the code: "context. Next step".
  std::string details() const;
};

/// Either a value, or the error that explains why there is none. The compiler warns if a Result is ignored.
template <typename T = void>
class [[nodiscard]] Result : public std::expected<T, Error> {
 public:
  using std::expected<T, Error>::expected;
  Result(Error e) : std::expected<T, Error>(std::unexpected(std::move(e))) {}
};

/// The error of the last failed system call. `where` is the path or the call.
Error errno_error(int saved_errno, std::string where);

}  // namespace etcdpp::base

#define ETCDPP_CONCAT_INNER(a, b) a##b
#define ETCDPP_CONCAT(a, b) ETCDPP_CONCAT_INNER(a, b)

/// Evaluates a Result<>, and returns its error from the calling function if it has one.
#define ETCDPP_TRY(expression)                                             \
  do {                                                                     \
    if (auto etcdpp_result = (expression); !etcdpp_result) [[unlikely]]    \
      return ::etcdpp::base::Error(std::move(etcdpp_result.error()));      \
  } while (false)

/// Stores the value of a Result in `target`, which may be a declaration, or returns the error from the calling
/// function.
#define ETCDPP_ASSIGN(target, expression) ETCDPP_ASSIGN_INNER(ETCDPP_CONCAT(etcdpp_result_, __LINE__), target, expression)
#define ETCDPP_ASSIGN_INNER(temporary, target, expression)           \
  auto temporary = (expression);                                     \
  if (!temporary) [[unlikely]]                                       \
    return ::etcdpp::base::Error(std::move(temporary.error()));      \
  target = std::move(*temporary)
