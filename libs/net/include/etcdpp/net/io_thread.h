#pragma once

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
/// only one wake-up.
///
/// Threads: post() from any thread. Everything else from the owning thread, or before start().
class IoThread final : public Executor {
 public:
  IoThread(unsigned index, const base::Clock& clock);
  ~IoThread() override;

  unsigned index() const { return index_; }
  bool is_current() const override;
  base::Instant now() const override { return now_; }
  const base::Clock& clock() const { return clock_; }

  void post(Task task) override;

  /// Runs `hook` in step 5 of every turn. Register it before start() or in this thread. It cannot be removed.
  void on_batch_end(std::function<void()> hook) { batch_end_hooks_.push_back(std::move(hook)); }
  /// Runs `hook` in step 6 of every turn, in the order of registration. Hooks that produce answers must come before
  /// those that write sockets, so register them before start().
  void on_write_phase(std::function<void()> hook) { write_hooks_.push_back(std::move(hook)); }
  /// The next turn will not sleep. A hook calls this if it has more work than one turn should do.
  void turn_again() { again_ = true; }

  void arm(Timer& timer, base::Instant due) { wheel_.arm(timer, due); }

  /// Watches `fd` for `events` (EPOLLIN, EPOLLOUT), level-triggered. The handler must exist until the end of the
  /// current turn, so delete it with retire().
  void add_fd(int fd, std::uint32_t events, FdHandler& handler);
  void change_fd(int fd, std::uint32_t events, FdHandler& handler);
  void remove_fd(int fd);
  /// Destroys `object` at the end of this turn, when no event can refer to it any more.
  void retire(std::unique_ptr<FdHandler> object) { retired_.push_back(std::move(object)); }

  /// Stops reading from the sockets of this thread. The server does this while the raft inbox is a quarter full or
  /// more. The windows of HTTP/2 and TCP then close, and clients wait. Writing, timers and tasks continue. Pauses nest:
  /// each pause_reading() needs its own resume_reading(). Call both only in this thread.
  void pause_reading();
  void resume_reading();
  bool reading_paused() const { return paused_ != 0; }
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
  void run();
  /// Runs the posted tasks. Returns false if there were none.
  bool run_tasks();
  bool run_remaining();
  static std::size_t next_local_slot();

  struct Inbox;

  const unsigned index_;
  const base::Clock& clock_;
  const std::unique_ptr<Inbox> inbox_;  // only this part is used by other threads
  std::atomic<std::thread::id> owner_{};
  std::atomic<bool> stopping_ = false;

  // The following members belong to the thread.
  int epoll_ = -1;
  base::Instant now_;
  TimerWheel wheel_;
  bool again_ = false;
  unsigned paused_ = 0;
  std::vector<Task> tasks_;
  std::vector<std::function<void()>> batch_end_hooks_;
  std::vector<std::function<void()>> write_hooks_;
  std::vector<std::function<void(bool)>> pause_listeners_;
  std::vector<std::unique_ptr<FdHandler>> retired_;
  std::vector<std::shared_ptr<void>> locals_;
};

/// Several I/O threads, which share the connections of a listener. They are named after `name`: io-0, io-1, and so on.
///
/// Ownership: they outlive all listeners, connections and calls. Stop the listeners first. stop() ends the loops after
/// the tasks that were already posted.
class IoThreads {
 public:
  explicit IoThreads(unsigned count, const base::Clock& clock, std::string name = "io");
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
  std::vector<std::unique_ptr<IoThread>> threads_;
  std::vector<std::thread> running_;
  std::atomic<unsigned> turn_ = 0;
};

}  // namespace etcdpp::net
