#pragma once

#include <atomic>
#include <functional>

#include <etcdpp/member/member.h>
#include <etcdpp/net/io_thread.h>

#include "baton.h"
#include "ticker.h"

namespace etcdpp::server {

/// Runs raft, the log, apply and the task loop in the threads that bring their work (see docs/THREADS.md). Each of
/// these loops has a Baton, so no thread waits while another one runs a loop.
///
/// An I/O thread of `clients` runs all that is quick at the end of its turn, and sends the messages to other members
/// itself. `own` is the I/O loop for the ticks and the sockets of other members. Its threads do the rest: such a
/// thread syncs, applies and answers clients itself. It steps away from its loop for that, so that a spare thread can
/// take over. Neither the disk nor a large entry therefore delays ticks, heartbeats or renewals.
class Core {
 public:
  /// One thread may be held up in the log, one in apply, and one by the answers to clients. A fourth then serves the
  /// loop.
  static constexpr unsigned kSpareThreads = 3;

  /// `on_tick` runs after each tick, and must not block. Create this before the threads start.
  Core(Member& member, net::IoThreads& clients, net::IoThread& own, std::function<void(base::Instant)> on_tick);

  /// Tells that a loop has work. It costs nothing in a thread that will run the loops anyway. Threads: any.
  void wake();
  /// Messages of other members have arrived. Threads: that of `own`.
  void heard_peers() { heard_peers_ = true; }
  /// No thread begins to run a loop any more. Threads: any.
  void stop() { stopping_ = true; }

 private:
  void tick_if_due();
  void run_for_clients(net::IoThread& io);
  void run_in_own_thread();

  // Each of these returns whether there was something to do.
  bool run_raft_and_tasks();
  bool step_log();
  bool step_apply(ApplyLoop::Entries entries);
  bool sync_log(net::DeferredWakes& wakes);
  bool apply_short_entries();
  bool apply_long_entry(net::DeferredWakes& wakes);
  bool answer_clients(net::DeferredWakes& wakes);

  bool log_has_work() const;
  bool log_is_quick() const;
  bool clients_keep_it_busy() const;
  /// This thread is about to block. Other threads serve the sockets, and the loops that it owes a wake-up.
  void expect_to_block(net::DeferredWakes& wakes);

  Member& member_;
  net::IoThreads& clients_;
  net::IoThread& own_;
  const std::function<void(base::Instant)> on_tick_;
  Baton raft_, log_, apply_, tasks_;
  std::atomic<bool> apply_due_{false};  // the last step of apply may have left work
  std::atomic<bool> answering_{false};  // a thread of `own` runs the loop of an I/O thread
  std::atomic<bool> stopping_{false};

  // Only the thread of `own` uses these.
  TickSchedule ticks_;
  TurnAlarm alarm_;
  bool heard_peers_ = false;  // since the last tick

  TurnAlarm seal_alarm_;  // the holder of `log_` sets it
};

}  // namespace etcdpp::server
