#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// Tells systemd about the state of the process: that the member serves clients, that a long start or stop makes
/// progress, and that the member is alive. This also works with any other program that passes the address of a socket
/// in NOTIFY_SOCKET (see sd_notify(3)).
///
/// A service with `Type=notify` counts as started when it has sent READY=1. If that takes too long, systemd kills it.
/// Without NOTIFY_SOCKET, nothing is sent, and no thread runs.
///
/// Threads: call take_environment() before you start any other thread. waiting() and ready() can be called from any
/// thread, the others from the main thread. Errors: if a message cannot be sent, this is logged once, and has no other effect.
///
///     ServiceManager manager(ServiceManager::take_environment(), logger);
///     manager.starting("opening /var/lib/etcd");
///     … manager.ready("serving clients", is_alive); … manager.stopping("closing");
class ServiceManager {
 public:
  struct Options {
    std::string socket;         ///< a path, or "@name" for an abstract one; empty: nobody listens
    base::Duration watchdog{};  ///< WatchdogSec of the unit; 0 means that there is no watchdog
    /// During a long start or stop, a message is sent at this interval. Each one extends the timeout to kExtension intervals from now.
    base::Duration progress_interval = std::chrono::seconds(10);
  };
  static constexpr int kExtension = 6;

  /// Reads NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID, and removes them, so that child processes do not use them.
  static Options take_environment();

  ServiceManager(Options options, base::Logger& logger);
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  /// Call this at the beginning of the start. As long as the process uses the CPU, systemd is then asked for more
  /// time. If the process hangs, the timeout of the unit applies. `systemctl status` shows `status`.
  void starting(std::string_view status);
  /// Call this when the start goes on to wait for other machines. From now on, systemd is asked for more time only
  /// while the result of `progress` changes. After an interval without a change, it is told that the start is over, so
  /// that the machine can finish booting, and the member is not killed. `is_alive` then counts as in ready().
  void waiting(std::string_view status, std::function<std::uint64_t()> progress, std::function<bool()> is_alive);
  /// Call this when the member serves clients. If there is a watchdog, `is_alive` is called twice per interval. If it
  /// returns false, no message is sent to the watchdog.
  void ready(std::string_view status, std::function<bool()> is_alive);
  void stopping(std::string_view status);

 private:
  /// The phases follow each other in this order.
  enum class Phase { kIdle, kStarting, kWaiting, kServing, kStopping, kEnded };

  void enter(Phase phase, std::string_view message);
  void run();
  /// Whether the start or the stop has got further since the last call.
  bool makes_progress() ETCDPP_WITH_LOCK(mutex_);
  base::Result<> send(std::string_view message) const;
  void tell(std::string_view message) ETCDPP_WITH_LOCK(mutex_);

  const Options options_;
  base::Logger& logger_;
  std::mutex mutex_;
  std::condition_variable changed_;
  Phase phase_ ETCDPP_GUARDED_BY(mutex_) = Phase::kIdle;
  std::function<bool()> is_alive_ ETCDPP_GUARDED_BY(mutex_);
  std::function<std::uint64_t()> progress_ ETCDPP_GUARDED_BY(mutex_);
  std::uint64_t last_progress_ ETCDPP_GUARDED_BY(mutex_) = 0;
  base::Duration last_processor_time_ ETCDPP_GUARDED_BY(mutex_){};
  bool complained_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace etcdpp::server
