#pragma once

#include <etcdpp/base/clock.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/timer_wheel.h>

namespace etcdpp::server {

/// Makes an I/O thread take a turn at a given time, after which it runs the loops of the member (Peers::wake_at).
///
/// Threads: set() from any thread. Ownership: it must exist until the thread has run its last task.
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
