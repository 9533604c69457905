#pragma once

#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>

#include <etcdpp/base/guarded.h>
#include <etcdpp/datadir/root_request.h>

namespace etcdpp::server {

/// Wakes RootReset when there is a request in the data directory. The thread that checks the disk every second calls
/// check(), so that an idle member needs no further wake-up.
///
/// Threads: any.
class RootRequestWatch {
 public:
  explicit RootRequestWatch(const std::string& data_dir) : requests_(RootRequests::open(data_dir)) {}

  const base::Result<RootRequests>& requests() const { return requests_; }

  void check() {
    if (!requests_ || !requests_->pending()) return;
    const std::lock_guard lock(mutex_);
    found_ = true;
    changed_.notify_one();
  }

  /// Sleeps until check() has found a request. Returns false if it was stopped.
  bool wait(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, stop, [this]() ETCDPP_WITH_LOCK(mutex_) { return std::exchange(found_, false); });
    return !stop.stop_requested();
  }

 private:
  const base::Result<RootRequests> requests_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  bool found_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::server
