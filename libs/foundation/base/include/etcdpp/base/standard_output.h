#pragma once

#include <array>
#include <streambuf>
#include <string>
#include <string_view>

namespace etcdpp::base {

/// The standard output of a program, which knows whether everything has arrived. While the object lives, std::cout
/// writes through it, and fails when it does.
///
/// Output that is lost, as on a full disk, is an error. Only a reader that has gone (`| head`) is none. Make one object
/// in main(), and return what exit_code() says. It also makes the process ignore SIGXFSZ, so that a limit on file sizes
/// is an error like any other.
///
/// Threads: one at a time.
class StandardOutput final : public std::streambuf {
 public:
  /// `program` begins the message about lost output.
  explicit StandardOutput(std::string program);
  StandardOutput(const StandardOutput&) = delete;
  StandardOutput& operator=(const StandardOutput&) = delete;
  ~StandardOutput() override;

  /// Writes the bytes at once, after those that std::cout has collected. Returns false if they have not all arrived.
  /// Nothing is written after that, so the output never has a gap.
  bool write(std::string_view bytes);

  /// Writes what is left. If output was lost, it says so on standard error, and returns `if_lost`. Otherwise it returns
  /// `code`.
  int exit_code(int code, int if_lost);

 private:
  int_type overflow(int_type c) override;
  int sync() override;
  bool send(std::string_view bytes);

  const std::string program_;
  std::streambuf* const replaced_;
  std::array<char, 8192> collected_{};
  bool used_ = false;
  int error_ = 0;  // of the first write that failed
};

}  // namespace etcdpp::base
