#pragma once

#include <chrono>

namespace etcdpp::base {

using Duration = std::chrono::nanoseconds;
/// A point in time on the monotonic clock. It has no meaning in another process.
using Instant = std::chrono::time_point<std::chrono::steady_clock, Duration>;

/// The source of time. The daemon uses the real clock; tests and the simulator use one that they move by hand.
class Clock {
 public:
  virtual ~Clock() = default;
  virtual Instant now() const = 0;
  /// Milliseconds since 1970, for ids and log lines only. Elapsed time is measured with now().
  virtual std::int64_t wall_milliseconds() const = 0;
};

class SystemClock final : public Clock {
 public:
  Instant now() const override;
  std::int64_t wall_milliseconds() const override;
};

/// A clock that stands still until it is moved.
class ManualClock final : public Clock {
 public:
  explicit ManualClock(std::int64_t wall_start_milliseconds = 1'700'000'000'000) : wall_start_(wall_start_milliseconds) {}
  Instant now() const override { return Instant(elapsed_); }
  std::int64_t wall_milliseconds() const override {
    return wall_start_ + std::chrono::duration_cast<std::chrono::milliseconds>(elapsed_).count();
  }
  void advance(Duration by) { elapsed_ += by; }

 private:
  std::int64_t wall_start_;
  Duration elapsed_{};
};

}  // namespace etcdpp::base
