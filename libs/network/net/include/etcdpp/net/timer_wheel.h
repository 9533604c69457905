#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <etcdpp/base/clock.h>

namespace etcdpp::net {

class TimerWheel;

/// An object with a deadline derives from this class. It therefore contains its own list node, and setting or
/// cancelling a timer allocates nothing. The destructor cancels the timer.
class Timer {
 public:
  Timer() = default;
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  virtual ~Timer() { cancel(); }

  bool armed() const { return wheel_ != nullptr; }
  base::Instant due() const { return due_; }
  void cancel();

 protected:
  /// Called once when the timer is due. The timer is then no longer set, and may be set again here.
  virtual void on_timer() = 0;

 private:
  friend class TimerWheel;
  Timer* next_ = nullptr;
  Timer* previous_ = nullptr;
  TimerWheel* wheel_ = nullptr;
  std::uint64_t tick_ = 0;
  base::Instant due_{};
};

/// A hashed timing wheel (Varghese and Lauck, scheme 6). Each request may have a deadline, so setting and cancelling a
/// timer take constant time. Advancing the wheel visits only the slots that have become due.
///
/// The time is an argument; this class reads no clock. A timer never fires early. It fires at most one tick (4 ms)
/// late, plus the delay of the owner. Threads: one owner.
class TimerWheel {
 public:
  static constexpr base::Duration kTick = std::chrono::milliseconds(4);
  static constexpr std::uint32_t kSlots = 2048;  // the wheel covers 8.2 s; later timers stay for several rotations

  explicit TimerWheel(base::Instant start);
  ~TimerWheel();

  /// Sets `timer`, or changes its time. If the time has passed, it fires in the next advance().
  void arm(Timer& timer, base::Instant due);
  /// Fires all timers that are due at `now` or before.
  void advance(base::Instant now);
  /// The time of the next necessary call of advance(). It may be earlier than the next timer, but never later. It is
  /// empty if no timer is set.
  std::optional<base::Instant> next_due() const;
  std::size_t size() const { return size_; }

 private:
  friend class Timer;
  struct Slot final : Timer {
    Slot() { next_ = previous_ = this; }
    void on_timer() override {}
    bool empty() const { return next_ == this; }
    Timer& front() { return *next_; }
  };
  static void link(Slot& slot, Timer& timer);
  static void unlink(Timer& timer);
  void forget(Timer& timer);
  void fire_slot(std::uint64_t tick);

  base::Instant start_;
  std::uint64_t current_ = 0;  // all ticks before this one have fired
  std::size_t size_ = 0;
  std::array<Slot, kSlots> slots_;
  std::array<std::uint64_t, kSlots / 64> occupied_{};
};

}  // namespace etcdpp::net
