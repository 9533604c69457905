#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// The loops report here that the durable state of the member can no longer be trusted. Only the first report counts.
/// It is logged with file, offset or index, and passed to the owner, which ends the process. Nothing is acknowledged
/// after that.
///
/// Threads: any.
class Failure {
 public:
  Failure(base::Logger& logger, std::function<void(const base::Error&)> on_failure)
      : logger_(logger), on_failure_(std::move(on_failure)) {}

  void report(std::string_view what, const base::Error& error) {
    {
      std::lock_guard lock(mutex_);
      if (failed_.exchange(true)) return;
      error_ = error;
    }
    logger_.fatal(what, {{"error", error.message()}});
    if (on_failure_) on_failure_(error);
  }
  bool failed() const { return failed_.load(std::memory_order_acquire); }
  std::optional<base::Error> error() const {
    std::lock_guard lock(mutex_);
    return error_;
  }

 private:
  base::Logger& logger_;
  const std::function<void(const base::Error&)> on_failure_;
  std::atomic<bool> failed_{false};
  mutable std::mutex mutex_;
  std::optional<base::Error> error_ ETCDPP_GUARDED_BY(mutex_);
};

/// Whether the database can no longer be trusted. The member must then stop. Too many readers or a full disk do not
/// count.
bool is_fatal(const base::Error& error);
/// Use this for an error after some changes of a request were made. Whatever the error is, the state can no longer be
/// trusted.
base::Error half_done(const base::Error& error);

}  // namespace etcdpp::server
