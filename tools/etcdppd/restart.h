#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/guarded.h>

namespace etcdpp {

/// Lets etcdppd execute itself again for a repair, with the same process id, arguments and environment. So no service
/// manager is needed, and no thread survives that has met a damaged page.
///
/// Threads: the main thread waits for signal_number(), and calls execute() if is_due(). Another thread would pass on
/// its low priority. The other functions can be called from any thread.
class Restart {
 public:
  /// Create it before anything changes the environment.
  explicit Restart(char** argv);

  static int signal_number();
  /// What the run before has found. It is empty after an ordinary start.
  std::string inherited_finding() const { return inherited_.value_or(""); }
  /// This start has found a cause, so the restart before it was not in vain.
  void repairs() { in_vain_ = false; }

  /// Keeps the finding for the next run.
  void note(const std::string& finding);
  /// Asks the main thread to stop the member in order, and to call now() then.
  void after_stop();
  bool is_asked() const { return asked_; }
  void now();
  /// Like now(), but it returns at once if the last restart, within a minute, has repaired nothing.
  void after_failure();
  bool is_due() const { return due_; }

  /// The process is told to end. Threads that wait in now() go on.
  void cancel() { cancelled_ = true; }
  /// Returns only if it fails, with the reason.
  std::string execute();

 private:
  char** const argv_;
  std::vector<std::string> environment_;
  std::optional<std::string> inherited_;
  const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
  std::atomic<bool> in_vain_{false}, asked_{false}, due_{false}, cancelled_{false};
  std::mutex mutex_;
  std::string finding_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp
