#pragma once

#include <chrono>
#include <string>

#include "interruption.h"

namespace etcdpp::ctl {

/// Shows a text that changes on the whole terminal, and reads single keys. There can be one at a time.
///
/// The terminal is as before when the object is gone, and also if a signal or a crash ends the process earlier. Ctrl-Z does nothing, because it
/// would leave the terminal as it is. Only SIGKILL does that; the command `reset` helps then.
class LiveScreen {
 public:
  /// Whether standard output is a terminal that can show it.
  static bool possible();

  LiveScreen();
  ~LiveScreen();
  LiveScreen(const LiveScreen&) = delete;
  LiveScreen& operator=(const LiveScreen&) = delete;

  /// Shows as much of the text as the terminal has room for. The text must be printable ASCII in lines.
  void show(const std::string& text);
  /// Whether the terminal has room for all lines of the text.
  static bool fits(const std::string& text);
  /// Waits for a key. Returns 0 if none came in this time. If there is nobody who could press keys, it waits only.
  char key(std::chrono::milliseconds time);

 private:
  Interruption interruption_;
  bool has_keys_ = true;
};

}  // namespace etcdpp::ctl
