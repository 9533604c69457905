#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace etcdpp::ctl {

/// The exit codes of etcdctl, which scripts rely on.
enum ExitCode : int {
  kSuccess = 0,
  kError = 1,          ///< a call failed, an endpoint is unhealthy, or a command or flag is unknown
  kBadConnection = 2,  ///< something failed on the side of the client
  kInvalidInput = 3,   ///< a line of txn or watch -i is invalid
  kBadFeature = 4,     ///< the value of a flag is not supported
  kInterrupted = 5,    ///< the server ended the watch, or `lock --kill-on-loss` has lost its lock
  kBadArgs = 128,
};

/// Why a command failed. If the text is not empty, it is printed after "Error: ". It is empty if the command has
/// already printed everything.
struct Failure {
  int exit_code = kError;
  std::string message;
};

template <class T = void>
using Outcome = std::expected<T, Failure>;

inline std::unexpected<Failure> fail(int exit_code, std::string message) {
  return std::unexpected(Failure{exit_code, std::move(message)});
}

}  // namespace etcdpp::ctl
