#pragma once

#include <atomic>
#include <cstdint>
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
  Failure(base::Logger& logger, std::function<void(const base::Error&)> on_failure,
          std::function<void(const base::Error&)> on_corruption = {})
      : logger_(logger), on_failure_(std::move(on_failure)), on_corruption_(std::move(on_corruption)) {}

  /// Call this for every failed read on which no change depends. If the database is the cause, the owner is told, so
  /// that it can repair the member, which keeps running. An owner without `on_corruption` gets a report() instead.
  void note_failed_read(const base::Error& error);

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
  const std::function<void(const base::Error&)> on_corruption_;
  std::atomic<bool> failed_{false};
  mutable std::mutex mutex_;
  std::optional<base::Error> error_ ETCDPP_GUARDED_BY(mutex_);
};

/// Whether the database is corrupt or cannot be read. Too many readers or a full disk do not count.
bool is_database_fault(const base::Error& error);
/// The error for a request that was applied at `revision`, if only its answer has met such a fault.
base::Error answer_is_unreadable(std::int64_t revision);
/// Use this for an error after some changes of a request were made. Whatever the error is, the state can no longer be
/// trusted.
base::Error half_done(const base::Error& error);

}  // namespace etcdpp::server
