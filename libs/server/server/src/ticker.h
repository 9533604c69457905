#pragma once

#include <cstdint>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/io_thread.h>

namespace etcdpp::server {

/// Decides when the ticks of a member happen. There is one per interval on average.
///
/// A follower is woken by each heartbeat of its leader. So while heartbeats arrive, its tick waits for the next one,
/// and needs no wake-up of its own. If that heartbeat fails to come, the ticks catch up, and an election begins on
/// time.
///
/// Pure: the owner passes the time.
class TickSchedule {
 public:
  TickSchedule(base::Duration interval, base::Instant now) : interval_(interval), due_(now + interval) {}

  /// Returns true if a tick is due, and counts it.
  bool take(base::Instant now) {
    if (now < due_) return false;
    // After a member was suspended, it must not start an election because of all the missed ticks.
    due_ = now - due_ > 2 * interval_ ? now + interval_ : due_ + interval_;
    return true;
  }
  /// When the owner must call take() at the latest.
  base::Instant alarm(bool expects_heartbeat) const {
    return expects_heartbeat ? due_ + interval_ + interval_ / 4 : due_;
  }

 private:
  const base::Duration interval_;
  base::Instant due_;
};

/// Makes an I/O thread take a turn at an exact time. Its timers are too coarse for a heartbeat interval of
/// milliseconds.
///
/// Threads: one at a time. Ownership: it must exist for as long as the loop runs.
class TurnAlarm final : private net::FdHandler {
 public:
  explicit TurnAlarm(net::IoThread& loop);
  ~TurnAlarm() override;
  TurnAlarm(const TurnAlarm&) = delete;
  TurnAlarm& operator=(const TurnAlarm&) = delete;

  /// Replaces the earlier time.
  void set(base::Instant when);

 private:
  void on_ready(std::uint32_t /*events*/) override {}

  net::IoThread& loop_;
  const int timer_;
};

}  // namespace etcdpp::server
