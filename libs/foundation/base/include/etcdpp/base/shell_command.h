#pragma once

#include <string>
#include <string_view>

namespace etcdpp::base {

/// Writes one word so that a POSIX shell reads exactly these bytes. The word gets quotes only if it needs them. Control
/// characters and invalid UTF-8 are written as `"$(printf '\ooo')"`, so that they do nothing to a terminal. A line feed
/// stands as itself within the quotes. No argument of a program can contain a zero byte: see fits_an_argument().
std::string shell_word(std::string_view word);

/// Whether a program can get these bytes as an argument.
inline bool fits_an_argument(std::string_view word) {
  return !word.contains('\0');
}

/// A command that is printed for the operator to paste into a shell. Every printed command is built with this class.
///
///     ShellCommand("etcdppctl").word("restore").flag("--data-dir", path).path(archive).text()
class ShellCommand {
 public:
  explicit ShellCommand(std::string_view program) : text_(shell_word(program)) {}

  ShellCommand& word(std::string_view word);
  /// Adds `name value`, or `name=value` if the value is empty or could be taken for a flag.
  ShellCommand& flag(std::string_view name, std::string_view value);
  /// Adds a path as an argument. If it could be taken for a flag, it gets the prefix `./`.
  ShellCommand& path(std::string_view path);

  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

}  // namespace etcdpp::base
