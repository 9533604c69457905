#pragma once

#include <atomic>
#include <cstdint>

namespace etcdpp::server {

/// Lets the thread that brings work run a loop of the core. If no other thread runs the loop, the caller does. Otherwise
/// it returns at once to its own work, because the running thread will see what it has brought.
///
/// Waking another thread takes tens of microseconds, about as long as an fdatasync on a fast disk. With a baton for each
/// loop, a single Put is proposed, logged, applied and answered without that (see docs/THREADS.md).
///
/// Threads: any thread may call run(). Only one at a time runs the loop, and it sees everything that earlier threads did.
/// Order: first put the work into a mailbox, then call run(). No work is forgotten: if run() returns true, call it again
/// soon, or let another thread do it.
class Baton {
 public:
  /// Calls `step`, which does what can be done now and returns whether there was something. Calls it again while other
  /// threads bring work, at most `most_steps` times. Returns whether there was something to do.
  template <typename Step>
  bool run(Step&& step, int most_steps = kMostSteps) {
    if (calls_.fetch_add(1, std::memory_order_acq_rel) != 0) return false;
    bool did = false;
    std::uint32_t seen = 1;
    for (int steps = 1;; ++steps) {
      did |= step();
      // All threads that had called when `seen` was read had brought their work before, so the step has seen it.
      if (calls_.compare_exchange_strong(seen, 0, std::memory_order_acq_rel)) return did;
      if (steps == most_steps) break;
    }
    calls_.exchange(0, std::memory_order_acq_rel);
    return true;
  }

  /// For a thread that has brought work, and must not run the loop. Returns true if another thread runs it, and will see
  /// the work.
  bool leave_to_holder() {
    std::uint32_t calls = calls_.load(std::memory_order_relaxed);
    while (calls != 0)
      if (calls_.compare_exchange_weak(calls, calls + 1, std::memory_order_acq_rel)) return true;
    return false;
  }

  static constexpr int kMostSteps = 16;

 private:
  std::atomic<std::uint32_t> calls_{0};
};

}  // namespace etcdpp::server
