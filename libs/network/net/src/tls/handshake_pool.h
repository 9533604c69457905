#pragma once

#include <array>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include <etcdpp/base/guarded.h>

namespace etcdpp::net {

/// The threads that compute the steps of handshakes, which take milliseconds. A step never waits for the network. There
/// are half as many threads as processors, and at most four, so a flood of handshakes leaves processors for raft.
///
/// Urgent steps come first, but after each one another step gets a turn, so that a flood on the peer port does not lock
/// clients out. Among equals, a handshake that has begun goes before a new one. Of the new ones, the oldest and the
/// newest take turns: nobody starves, and a client need not wait for a whole burst that came before it.
///
/// Threads: any. Limit: a handshake has one step here at a time, and their owners limit the handshakes.
class HandshakePool {
 public:
  struct Step {
    const void* owner;
    bool urgent;
    bool begun;
    std::move_only_function<void()> work;
  };

  /// The pool of the process. It lives as long as somebody holds it.
  static std::shared_ptr<HandshakePool> shared();
  explicit HandshakePool(unsigned threads) : most_threads_(threads) {}
  ~HandshakePool();

  /// Starts the threads. If the system refuses them, each run() tries again, and the handshakes meet their deadlines
  /// meanwhile.
  void start();
  void run(Step step);
  /// Drops the waiting steps of this owner, and waits for those that run.
  void forget(const void* owner);

 private:
  void work();
  std::deque<Step>* next_queue() ETCDPP_WITH_LOCK(mutex_);

  const unsigned most_threads_;
  std::mutex mutex_;
  std::condition_variable has_steps_;
  std::condition_variable step_ended_;
  std::array<std::deque<Step>, 4> queues_ ETCDPP_GUARDED_BY(mutex_);  // in the order of their rank
  std::vector<const void*> running_ ETCDPP_GUARDED_BY(mutex_);        // the owners
  bool last_was_urgent_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool newest_next_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::net
