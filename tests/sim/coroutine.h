#pragma once

#include <functional>
#include <semaphore>
#include <thread>
#include <utility>

namespace etcdpp::sim {

/// A function that can stop in the middle, and go on later. It has a thread for its stack, but never runs at the same
/// time as its owner, so the seed still decides everything.
class Coroutine {
 public:
  /// The function begins with the first resume(). It must have ended before the destructor runs.
  explicit Coroutine(std::function<void()> function)
      : thread_([this, function = std::move(function)] {
          resumed_.acquire();
          function();
          ended_ = true;
          stopped_.release();
        }) {}

  /// Lets the function run until it yields or ends. Returns whether it has ended.
  bool resume() {
    resumed_.release();
    stopped_.acquire();
    return ended_;
  }
  /// Waits for the next resume() if the function is the caller, and does nothing otherwise.
  void yield() {
    if (std::this_thread::get_id() != thread_.get_id()) return;
    stopped_.release();
    resumed_.acquire();
  }

 private:
  std::binary_semaphore resumed_{0};
  std::binary_semaphore stopped_{0};
  bool ended_ = false;
  std::jthread thread_;
};

}  // namespace etcdpp::sim
