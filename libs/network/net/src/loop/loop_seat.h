#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/net/executor.h>

namespace etcdpp::net {

/// The part of an IoThread that other threads use: its tasks, and who may run it now.
///
/// One thread holds the seat. While that thread sleeps, a helper may run the loop in its place. While it is away, a
/// spare thread may take the seat for good. Every change passes one mutex, so each thread sees what the one before has
/// done.
class LoopSeat {
 public:
  /// `epoll` is that of the loop. A ring of the bell is an event whose pointer is null.
  explicit LoopSeat(int epoll);
  ~LoopSeat();
  LoopSeat(const LoopSeat&) = delete;
  LoopSeat& operator=(const LoopSeat&) = delete;

  /// Returns true if the loop sleeps. The caller must then help, or call wake_for_tasks().
  bool post(Task task);
  void wake_for_tasks();
  /// The loop takes another turn, also without tasks.
  void wake();
  /// Moves the tasks into `out`, which is empty. Returns false if there were none.
  bool take_tasks(std::vector<Task>& out);

  /// The holder calls these two around its wait for events. It must not sleep if the first returns false.
  bool fall_asleep();
  void wake_up();

  /// Returns true if the loop sleeps and has tasks. The caller may then run it, until end_help().
  bool begin_help();
  /// `more` means that the holder has work now.
  void end_help(bool more);

  /// Call this once, before the threads start.
  void add_spares();
  /// The holder leaves. A spare thread takes the seat after `patience`.
  void leave(bool more, base::Duration patience);
  /// If the seat is empty, a spare thread takes it at the next event of the loop.
  void call_spare();
  /// Returns false if another thread holds the seat.
  bool take_if_empty();
  /// A spare thread waits here. Returns true when it holds the seat, and false after dismiss_spares().
  bool await_seat();
  void dismiss_spares() const;

 private:
  enum class State : std::uint8_t { kRunning, kAsleep, kHelped };

  /// Unless the loop has work, it sleeps from now on. Returns whether it has.
  bool rest(bool more) ETCDPP_WITH_LOCK(mutex_);
  void ring() const;
  void watch_loop(bool watched) const;
  void set_alarm(base::Duration after) const;

  const int epoll_;
  const int bell_;
  // Spare threads wait in spares_epoll_ for the alarm, for their dismissal, and after call_spare() for epoll_.
  int spares_epoll_ = -1;
  int alarm_ = -1;
  int dismissal_ = -1;

  std::mutex mutex_;
  std::condition_variable help_ended_;
  std::vector<Task> tasks_ ETCDPP_GUARDED_BY(mutex_);
  State state_ ETCDPP_GUARDED_BY(mutex_) = State::kRunning;
  bool turn_wanted_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool rung_ ETCDPP_GUARDED_BY(mutex_) = false;  // in this sleep
  bool empty_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool spare_called_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::net
