#pragma once

#include <condition_variable>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

/// Threads for long work that nobody may wait for, such as reading the whole database. Each piece of work gets a thread of its own,
/// with a lower priority than those that serve clients, even if the process runs in real time. The caller limits their number.
///
/// Threads: start() in any; join() in that of the owner.
class LowPriorityThreads {
 public:
  /// `name` is the name of the threads in the operating system, at most 15 bytes.
  explicit LowPriorityThreads(std::string name) : name_(std::move(name)) {}
  LowPriorityThreads(const LowPriorityThreads&) = delete;
  LowPriorityThreads& operator=(const LowPriorityThreads&) = delete;
  ~LowPriorityThreads() { join(); }

  /// The error is kStopped after join(), or that of the system if it allows no further thread. `work` is then destroyed.
  base::Result<> start(std::move_only_function<void()> work);
  /// Waits until all work has ended. Make it end soon before you call this.
  void join();
  /// Lets the work pause. Returns false, without further delay, once join() has been called.
  bool sleep(base::Duration time);
  /// Lets the work wait for the result of a request, for which `ask` gets the callback. The error is kStopped after join().
  template <typename T, typename Ask>
  base::Result<T> await(const Ask& ask) {
    const auto promise = std::make_shared<std::promise<base::Result<T>>>();
    auto future = promise->get_future();
    ask([promise](base::Result<T> result) { promise->set_value(std::move(result)); });
    while (sleep({}))
      if (future.wait_for(std::chrono::milliseconds(20)) == std::future_status::ready) return future.get();
    return base::Error(Errc::kStopped);
  }

 private:
  struct Running {
    std::thread thread;
    bool ended = false;  // protected by the mutex
  };

  const std::string name_;
  std::mutex mutex_;
  std::condition_variable joining_;
  std::list<Running> threads_ ETCDPP_GUARDED_BY(mutex_);
  bool joined_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::server
