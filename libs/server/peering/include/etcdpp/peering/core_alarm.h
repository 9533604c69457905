#pragma once

#include <etcdpp/base/clock.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>

namespace etcdpp::server {

/// A timer that wakes an I/O thread, so that it runs the member's event loops at a given time (Peers::wake_at).
///
/// Threads: set() from any thread. The timer must exist until the I/O thread has run its last task.
class CoreAlarm final : private net::Timer {
 public:
  explicit CoreAlarm(net::IoThread& thread) : thread_(thread) {}

  /// Replaces the earlier time.
  void set(base::Instant when) {
    thread_.post([this, when] { thread_.arm(*this, when); });
  }

 private:
  void on_timer() override {}

  net::IoThread& thread_;
};

}  // namespace etcdpp::server
