#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::gateway {

/// A part of a JSON value. Commas and colons are not tokens.
struct JsonToken {
  enum class Kind : std::uint8_t { kObject, kObjectEnd, kArray, kArrayEnd, kString, kNumber, kTrue, kFalse, kNull };
  Kind kind;
  std::size_t at;        ///< the position in the value
  std::string_view raw;  ///< as it was written; for brackets, only the bracket
  std::string text;      ///< what a string means, without its escapes
};

/// Reads the tokens of a JSON value whose grammar JsonSequence has checked. The rest of what can be wrong is found here:
/// bytes that are not UTF-8, and halves of surrogate pairs. The texts are those of Go's protojson, without their
/// beginning "proto: ". Pure; it borrows `value`.
class JsonTokens {
 public:
  explicit JsonTokens(std::string_view value) : value_(value) {}

  std::expected<JsonToken, std::string> next();
  /// Whether the next token is null. Then it is taken.
  bool take_null();
  /// The kind of the next token, which must exist.
  JsonToken::Kind peek();
  /// Takes a whole value, and checks only its strings.
  std::expected<void, std::string> skip_value();

  /// "(line 1:8): …"
  std::string fault(std::size_t at, std::string_view what) const;
  /// "syntax error (line 1:8): …"
  std::string syntax_error(std::size_t at, std::string_view what) const { return "syntax error " + fault(at, what); }
  std::string unexpected(const JsonToken& token) const { return syntax_error(token.at, "unexpected token " + std::string(token.raw)); }

 private:
  void skip_separators();
  /// Skips a number, true, false or null.
  void skip_word();
  std::expected<void, std::string> read_string(JsonToken& token);

  const std::string_view value_;
  std::size_t at_ = 0;
};

/// A JSON number, or the text of one, as an integer. Exponents and fractions are fine if the number is whole. Empty if it
/// is not whole, or needs more than 64 bits.
std::optional<std::int64_t> whole_number(std::string_view number);
std::optional<std::uint64_t> whole_unsigned_number(std::string_view number);
/// The number at the beginning of a text. It ends at the first character that can belong to no number, name or literal,
/// and the rest is ignored. Empty if there is no number.
std::optional<std::string_view> leading_number(std::string_view text);

}  // namespace etcdpp::gateway
