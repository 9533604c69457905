#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include <etcdpp/base/guarded.h>

namespace etcdpp::base {

/// A background thread for one owner. It runs one task at a time, in the order in which the owner starts them.
///
/// Code that can use a second thread takes a Worker as an option. Without one, in the simulator and in tests, it does
/// the same work itself in the same order. Threads: one thread at a time calls start() and wait(). After wait(), the
/// owner sees everything that the task has written.
class Worker {
 public:
  /// `name` is the name of the thread in the operating system, at most 15 bytes.
  explicit Worker(std::string name);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  /// Waits for the last task.
  ~Worker();

  /// Waits for the previous task, and then starts this one.
  void start(std::move_only_function<void()> work);
  /// Waits until no task is running.
  void wait();

 private:
  void run();

  const std::string name_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::move_only_function<void()> work_ ETCDPP_GUARDED_BY(mutex_);
  bool busy_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace etcdpp::base
