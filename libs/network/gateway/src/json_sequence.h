#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::gateway {

/// The JSON values in the body of a request, one after the other. It checks only the grammar, and has the texts of Go's
/// encoding/json for errors, because etcd reads bodies with it. What follows a value is not looked at before next() asks
/// for it.
///
/// It uses no recursion, and refuses values that nest deeper than kMaxDepth. Pure; it borrows `body`.
class JsonSequence {
 public:
  static constexpr std::size_t kMaxDepth = 10'000;

  explicit JsonSequence(std::string_view body) : body_(body) {}

  /// The next value, without the white space around it. It is empty at the end of the body. Do not call this again
  /// after an error.
  std::expected<std::optional<std::string_view>, std::string> next();
  /// The number of bytes that have been read.
  std::size_t position() const { return at_; }

 private:
  /// What may follow.
  enum class Expected { kValue, kValueOrEnd, kKey, kKeyOrEnd, kComma };
  using Checked = std::expected<void, std::string>;

  bool ended() const { return at_ == body_.size(); }
  void skip_space();
  Checked read_value(Expected& expected);
  Checked read_key(Expected& expected);
  Checked read_comma(Expected& expected);
  Checked open(char bracket, Expected& expected);
  Checked read_string();
  Checked read_number();
  Checked read_digits(std::string_view where);
  Checked read_literal(std::string_view word);
  std::unexpected<std::string> invalid(std::string_view where) const;

  const std::string_view body_;
  std::size_t at_ = 0;
  std::vector<char> open_;  // the brackets around the current position
};

}  // namespace etcdpp::gateway
