#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <functional>

namespace etcdpp::ctl {

/// Decides what SIGINT, SIGTERM and SIGHUP do, so that a command leaves nothing half-made behind. A signal that the
/// parent process ignores stays ignored, as under nohup. Only the main thread makes these objects; they may be nested.
class Interruption {
 public:
  /// Begins with defer(). The command asks happened(), cleans up, and chooses its exit code.
  Interruption() : Interruption(nullptr) { defer(); }
  /// A signal calls `undo` and ends the process. So does SIGQUIT. `undo` runs in a signal handler, perhaps twice.
  explicit Interruption(std::function<void()> undo);
  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;
  /// If there is an `undo`, a deferred signal takes effect now.
  ~Interruption();

  /// From now on, the first signal only sets happened(). It takes effect after `patience`, unless that is 0. A second
  /// signal, or SIGQUIT, ends the process without `undo`.
  void defer(std::chrono::seconds patience = {});
  /// Ends the deferral. A signal that has come takes effect now.
  void resume();
  bool happened() const { return signal_ != 0; }

 private:
  static constexpr std::array kSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
  static void on_signal(int signal);
  [[noreturn]] void undo_and_end() const;

  const std::function<void()> undo_;
  Interruption* const outer_;
  std::array<void (*)(int), kSignals.size()> outer_handlers_{};
  std::atomic<bool> deferred_ = false;
  std::atomic<unsigned> patience_seconds_ = 0;
  std::atomic<int> signal_ = 0;
};

}  // namespace etcdpp::ctl
