#pragma once

#include <string>

namespace etcdpp::ctl {

/// Decides what SIGINT, SIGTERM and SIGHUP do while a command writes files, so that it leaves nothing half-made behind.
/// There can be one at a time.
class Interruption {
 public:
  /// The first signal only sets happened(), so that the command can clean up and end. The second one ends the process.
  Interruption();
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;
  /// The signals end the process again.
  ~Interruption();

  /// From now on, a signal removes this file, which the process has made, and then ends the process. So does a signal that
  /// has already come.
  void remove_at_signal(const std::string& unfinished_file);

  bool happened() const { return signal() != 0; }
  /// The number of the signal, or 0.
  int signal() const;
  /// The destructor ends the process if a signal has come by then. This is for an owner that has stopped asking.
  void pass_on_at_end() { passes_on_ = true; }

 private:
  bool passes_on_ = false;
};

}  // namespace etcdpp::ctl
