#pragma once

#include <sys/types.h>

#include <expected>
#include <string>
#include <vector>

#include "failure.h"

namespace etcdpp::ctl {

enum class ChildInput { kInherited, kEmpty };

/// Runs a program of the user, and waits for it. `settings` (NAME=value) are added to its environment, or replace what
/// is there. A failure has the words of Go's package `exec`, and the exit code of the program: 255 after a signal, and
/// 1 if it could not be started.
Outcome<> run_child(std::vector<std::string> command, std::vector<std::string> settings, ChildInput input);

/// The steps of run_child(). The error of start_child() is an errno, and `status` is that of waitpid().
std::expected<pid_t, int> start_child(std::vector<std::string> command, std::vector<std::string> settings,
                                      ChildInput input);
std::unexpected<Failure> not_started(const std::string& program, int error);
Outcome<> outcome_of_child(int status);

}  // namespace etcdpp::ctl
