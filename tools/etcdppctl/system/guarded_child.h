#pragma once

#include <sys/types.h>

#include <chrono>
#include <string>
#include <vector>

#include "failure.h"

namespace etcdpp::ctl {

/// A program of the user that may run only until a time, which its owner moves on.
///
/// A second process, the guard, starts the program and adopts its orphans. When the time has come, or the owner has
/// died, the guard sends SIGTERM to all descendants, and SIGKILL after a grace. So that also happens while the owner is
/// stopped. The program stays in the owner's process group, and keeps its terminal. If it ends by itself, what it has
/// left in the background goes on.
///
/// Threads: any may call allow_until() and end_now() after start(), also while one is in wait().
class GuardedChild {
 public:
  using Clock = std::chrono::steady_clock;

  GuardedChild() = default;
  GuardedChild(const GuardedChild&) = delete;
  GuardedChild& operator=(const GuardedChild&) = delete;
  ~GuardedChild();

  /// `command` and `settings` are those of run_child(). The program's input is empty.
  Outcome<> start(const std::vector<std::string>& command, const std::vector<std::string>& settings,
                  Clock::time_point until, Clock::duration grace);
  void allow_until(Clock::time_point until) const;
  void end_now() const;

  struct Ending {
    Outcome<> outcome;  ///< as of run_child()
    bool forced = false;
    bool survivors = false;  ///< SIGKILL has not ended all, for example those of another user
  };
  Ending wait();

 private:
  std::string program_;
  pid_t guard_ = 0;
  int socket_ = -1;
};

}  // namespace etcdpp::ctl
