#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <limits>
#include <mutex>
#include <thread>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/mailbox.h>

namespace etcdpp::gateway {

/// The thread that reads long JSON bodies, one after the other. A megabyte of small values takes a tenth of a second, and the other
/// clients of an I/O thread must not wait for that.
///
/// Threads: reserve() and run() from any; stop() from the owner. The thread begins with the first long body.
/// Limit: bodies of kMostBytes together wait or are being read. The caller refuses further ones.
class LongBodies {
 public:
  static constexpr std::size_t kMostBytes = 32u << 20;

  LongBodies() = default;
  LongBodies(const LongBodies&) = delete;
  LongBodies& operator=(const LongBodies&) = delete;
  ~LongBodies() { stop(); }

  /// Whether there is room for a body of so many bytes. If so, call run() with the same number.
  bool reserve(std::size_t bytes);
  void run(std::size_t bytes, std::move_only_function<void()> work);
  /// Waits for the present body, and drops those that wait. Later ones are dropped too.
  void stop();

 private:
  struct Body {
    std::size_t bytes;
    std::move_only_function<void()> work;
  };
  void loop();

  std::atomic<std::size_t> bytes_{0};
  base::Mailbox<Body> mailbox_{std::numeric_limits<std::size_t>::max()};  // reserve() has the limit
  std::mutex mutex_;
  std::thread thread_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::gateway
