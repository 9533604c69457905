#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/executor.h>
#include <etcdpp/net/timer_wheel.h>

namespace etcdpp::net {

class LoopSeat;

/// An IoThread calls this when a file descriptor can be read or written. The bits are epoll's.
class FdHandler {
 public:
  virtual ~FdHandler() = default;
  virtual void on_ready(std::uint32_t events) = 0;
};

/// An I/O thread: an epoll loop that owns its connections with their sessions and calls. Other threads never touch
/// these; they post tasks to the loop.
///
/// A turn of the loop has these steps:
///
///   1. Wait for sockets, tasks or the next timer. If there are tasks already, this does not sleep.
///   2. Read the sockets that are ready. Each complete request goes to its handler at once, in this thread.
///   3. Run the tasks that other threads have posted, as one batch.
///   4. Run the timers that are due.
///   5. Run the hooks for the end of the batch. Here, the server puts all proposals of this turn into the raft inbox as
///      one batch, and the watch hubs read the new events of the event log. Then run the tasks that the hooks have
///      posted, which are mostly answers. If there were any, the loop does not sleep in its next turn.
///   6. Write. The server first answers the small reads that have been collected. Then, each connection sends the data
///      of all its calls with a single system call.
///
/// A thread that posts a task wakes the loop (by writing to an eventfd) only if the loop sleeps. So many tasks need
/// only one wake-up. A wake-up costs more than most tasks, so the poster can also run them itself (DeferredWakes, help()).
/// One thread at a time runs the loop, and "the thread of the loop" means that one.
///
/// Threads: post(), wake(), help() and call_spare() from any thread. Everything else from the thread of the loop, or before
/// start().
class IoThread final : public Executor {
 public:
  /// How long the thread of the loop may be away before a spare thread takes its place.
  static constexpr base::Duration kLongestAbsence = std::chrono::milliseconds(10);

  IoThread(unsigned index, const base::Clock& clock);
  ~IoThread() override;

  unsigned index() const { return index_; }
  bool is_current() const override;
  base::Instant now() const override { return now_; }
  const base::Clock& clock() const { return clock_; }

  void post(Task task) override;

  /// Makes the loop take another turn.
  void wake();
  /// Runs the posted tasks and step 6 in the calling thread, if the loop sleeps, or if this is its thread between two
  /// turns. Returns whether there were tasks. The hooks of step 5 do not run, so the caller must do their work afterwards.
  bool help();

  /// Runs `hook` before step 2 of every turn. Register it before start().
  void before_each_turn(std::function<void()> hook) { before_turn_ = std::move(hook); }
  /// Runs `hook` between two turns. Several threads may be in it, if they have stepped away. Register it before start().
  void after_each_turn(std::function<void()> hook) { after_turn_ = std::move(hook); }
  /// The hook of after_each_turn() calls this before work that may block. The loop then counts as sleeping, and the caller
  /// is no longer its thread. If the hook has not returned after kLongestAbsence, a spare thread takes over (IoThreads).
  /// Does nothing if the caller has stepped away already.
  void step_away();
  /// The absence will be long: a spare thread takes over as soon as a socket or a task needs it.
  void call_spare();

  /// Runs `hook` in step 5 of every turn. Register it before start() or in this thread. It cannot be removed.
  void on_batch_end(std::function<void()> hook) { batch_end_hooks_.push_back(std::move(hook)); }
  /// Runs `hook` in step 6 of every turn, in the order of registration. Hooks that produce answers must come before
  /// those that write sockets, so register them before start().
  void on_write_phase(std::function<void()> hook) { write_hooks_.push_back(std::move(hook)); }
  /// The next turn will not sleep. A hook calls this if it has more work than one turn should do.
  void turn_again() { again_ = true; }

  void arm(Timer& timer, base::Instant due) {
    if (due < now_ + kDistantTimer) punctual_until_ = std::max(punctual_until_, due);
    wheel_.arm(timer, due);
  }
  /// Timers that are set a second or more ahead may fire this much later, so that they share the turn of something else.
  void set_timer_slack(base::Duration slack) { timer_slack_ = slack; }

  /// Watches `fd` for `events` (EPOLLIN, EPOLLOUT), level-triggered. The handler must exist until the end of the
  /// current turn, so delete it with retire().
  void add_fd(int fd, std::uint32_t events, FdHandler& handler);
  void change_fd(int fd, std::uint32_t events, FdHandler& handler);
  void remove_fd(int fd);
  /// Destroys `object` at the end of this turn, when no event can refer to it any more.
  void retire(std::unique_ptr<FdHandler> object) { retired_.push_back(std::move(object)); }

  /// Stops reading from the sockets of this thread. This affects all clients, including health probes.
  /// The windows of HTTP/2 and TCP then close, and clients wait. Writing, timers and tasks continue. Pauses nest:
  /// each pause_reading() needs its own resume_reading(). Call both only in this thread.
  void pause_reading();
  void resume_reading();
  bool reading_paused() const { return paused_ != 0; }
  /// For how long the thread has been reading its sockets without a pause or a long turn. Do not blame a
  /// client for a silence that is longer than this: the server may not have been reading.
  base::Duration attentive_for() const { return reading_paused() ? base::Duration::zero() : now_ - attentive_since_; }
  void on_pause_change(std::function<void(bool paused)> listener) { pause_listeners_.push_back(std::move(listener)); }

  /// Runs one turn, which sleeps for at most `max_wait`. The thread calls this in a loop, and tests can call it
  /// directly.
  void step(base::Duration max_wait);

  /// Returns this thread's only object of type T. It is created on first use, and lives as long as the thread. The
  /// protocols keep their pools and buffers here.
  template <typename T>
  T& local() {
    static const std::size_t slot = next_local_slot();
    if (locals_.size() <= slot) locals_.resize(slot + 1);
    if (!locals_[slot]) locals_[slot] = std::make_shared<T>(*this);
    return *static_cast<T*>(locals_[slot].get());
  }

 private:
  friend class IoThreads;
  friend class DeferredWakes;
  static constexpr base::Duration kDistantTimer = std::chrono::seconds(1);

  /// Takes turns until the loop ends, or until a spare thread has taken over.
  void run();
  void run_as_spare();
  base::Duration time_to_sleep(base::Duration max_wait);
  /// Reads the clock after work, and notices if that took long.
  void update_time();
  /// Runs the posted tasks. Returns false if there were none.
  bool run_tasks();
  bool run_remaining();
  static std::size_t next_local_slot();

  const unsigned index_;
  const base::Clock& clock_;
  const int epoll_;
  const std::unique_ptr<LoopSeat> seat_;  // only this part is used by other threads
  std::atomic<std::thread::id> owner_{};
  std::atomic<bool> stopping_ = false;

  // The following members belong to the thread.
  base::Instant now_;
  TimerWheel wheel_;
  base::Duration timer_slack_{};
  base::Instant punctual_until_{};  // no timer after this time was set less than kDistantTimer ahead
  base::Instant wakes_at_{};        // the end of the present sleep
  base::Instant attentive_since_{};
  bool again_ = false;
  unsigned paused_ = 0;
  std::vector<Task> tasks_;
  std::function<void()> before_turn_;
  std::function<void()> after_turn_;
  std::vector<std::function<void()>> batch_end_hooks_;
  std::vector<std::function<void()>> write_hooks_;
  std::vector<std::function<void(bool)>> pause_listeners_;
  std::vector<std::unique_ptr<FdHandler>> retired_;
  std::vector<std::shared_ptr<void>> locals_;
};

/// While this object exists, the tasks that its thread posts wake no loop. The thread may run them with IoThread::help().
/// Loops that still have tasks are woken by wake_all() and by the destructor, so call one of them before the thread blocks.
class DeferredWakes {
 public:
  DeferredWakes();
  ~DeferredWakes();
  DeferredWakes(const DeferredWakes&) = delete;
  DeferredWakes& operator=(const DeferredWakes&) = delete;

  /// Whether this loop slept when it got a task.
  bool owed_to(const IoThread& loop) const { return std::ranges::find(loops_, &loop) != loops_.end(); }
  void wake_all();

 private:
  friend class IoThread;
  DeferredWakes* const outer_;
  std::vector<IoThread*> loops_;
};

/// Several I/O threads, which share the connections of a listener. They are named after `name`: io-0, io-1, and so on.
///
/// Ownership: they outlive all listeners, connections and calls. Stop the listeners first. stop() ends the loops after
/// the tasks that were already posted.
class IoThreads {
 public:
  /// Each loop gets `spares` further threads of the same name (IoThread::step_away).
  explicit IoThreads(unsigned count, const base::Clock& clock, std::string name = "io", unsigned spares = 0);
  ~IoThreads();

  /// Starts the threads. Hooks that are already registered run from the first turn on.
  void start();
  /// Returns when all loops have ended. It can be called again.
  void stop();
  /// Call this after stop(). It runs the tasks that were posted too late for the loops, and the tasks that these post,
  /// in the caller's thread. Call it while the objects that the tasks refer to still exist.
  void run_remaining();

  unsigned size() const { return static_cast<unsigned>(threads_.size()); }
  IoThread& operator[](unsigned i) { return *threads_[i]; }
  /// The thread for the next new connection. The threads take turns.
  IoThread& next() { return *threads_[turn_.fetch_add(1, std::memory_order_relaxed) % threads_.size()]; }

  /// Calls pause_reading() or resume_reading() in every thread. This is asynchronous, and can be called from any
  /// thread.
  void pause_reading();
  void resume_reading();

  /// Runs `task` in every thread, and returns when all have done so. Do not call this from an I/O thread.
  void run_in_each(const std::function<void(IoThread&)>& task);

 private:
  const std::string name_;
  const unsigned spares_;
  std::vector<std::unique_ptr<IoThread>> threads_;
  std::vector<std::thread> running_;
  std::atomic<unsigned> turn_ = 0;
};

}  // namespace etcdpp::net
