#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/api/call/gate.h>
#include <etcdpp/member/ports/lessors.h>
#include <etcdpp/net/io_thread.h>

namespace etcdpp::server {

class WatchService;

/// etcdpp.Usage, which etcd does not have. Its method Report tells root which clients use this member, and for which
/// prefixes. While calls keep waiting or being refused, the service also logs the heaviest of both, once a minute.
///
/// Each I/O thread counts for itself, and a report asks them all. One that does not answer within a second, because it
/// is stuck in an fsync, is left out. Threads: create and destroy this while the I/O threads do not run.
class UsageService final : private net::Timer {
 public:
  UsageService(base::Logger& logger, net::IoThreads& threads, const Lessors& lessors, WatchService& watch);
  void add_methods(Gate& gate);
  /// Counts the calls that `observer` sees. Call this when `server` has all its methods.
  void observe(const net::GrpcServer& server, net::GrpcObserver& observer);

 private:
  class Gathering;
  /// Gets an encoded ReportResponse.
  using OnReport = std::move_only_function<void(std::string response)>;

  void report(net::CallRef call, const Caller& caller, std::string_view message);
  /// Call this in `home`, where `then` runs too.
  void gather(net::IoThread& home, base::Duration window, OnReport then);
  /// Threads: any.
  void on_congestion();
  void check_after(base::Duration delay);
  void on_timer() override;

  base::Logger& logger_;
  net::IoThreads& threads_;
  WatchService& watch_;
  std::vector<std::atomic<unsigned>> open_questions_;  // for each thread
  std::atomic<bool> checking_{false};                  // a check for lasting congestion is planned
  base::Duration checked_window_{};                    // only the first thread uses this, and the timer
};

}  // namespace etcdpp::server
