#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/repair/finding.h>

namespace etcdpp::server {

class Member;

/// Keeps track of the corruption found in a running member, and restarts the member once the repair can finish
/// (repair_rules.h). The next start performs the repair. It also reports the member's health to its peers, and verifies
/// the database when a peer wants to be refilled from it.
///
/// Threads: report() and withdraw_damage() in any; the rest in the owner's. Background threads run only while needed.
class RepairMonitor {
 public:
  struct Ports {
    Member& member;
    base::Env& env;
    std::shared_ptr<net::Tls> tls;
    /// Stops the member gracefully, and starts it again with this finding. It is null if the owner cannot do that.
    std::function<void(const repair::Finding&)> restart;
    /// Returns how much of a snapshot has been received.
    std::function<std::uint64_t()> received_bytes;
  };
  explicit RepairMonitor(Ports ports) : ports_(std::move(ports)) {}
  RepairMonitor(const RepairMonitor&) = delete;
  RepairMonitor& operator=(const RepairMonitor&) = delete;
  ~RepairMonitor() { stop(); }

  /// Serves `GET /etcdpp/repair`.
  void add_endpoint(net::HttpServer& peer_port);
  /// Starts logging the progress of a refill, if there is one. Call it once the member's threads run.
  void start();
  /// Waits for the background threads. It may be called more than once.
  void stop() { threads_.join(); }

  /// Reports corruption or requests a refill, and returns at once. An error says why there will be no repair. Reasons
  /// that turn up later are logged. In both cases, the member keeps running.
  base::Result<> report(repair::Finding finding);
  /// Call it after a clean scrub. It withdraws the reports of corruption, but verifies a suspect database once more,
  /// which blocks until done or until stop(). A requested refill stays.
  void withdraw_damage();

 private:
  using Kind = repair::Finding::Kind;
  class PendingRepair;

  bool has(Kind kind);
  void withdraw(Kind kind);
  /// Returns the finding whose repair also covers the others. If none is left, it ends the pending repair.
  std::optional<repair::Finding> next_finding();
  /// Ends the pending repair. Corruption stays on record, and the next report tries again.
  void give_up();
  void run_repair();
  /// Verifies the database on the device and in the page cache, and reports any corruption.
  base::Result<> verify_database();
  void verify_for_peer();

  const Ports ports_;
  std::mutex mutex_;
  std::map<Kind, std::string> findings_ ETCDPP_GUARDED_BY(mutex_);
  bool repair_pending_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::atomic<bool> claims_turn_{false};
  std::atomic<base::Instant> verified_until_{base::Instant::min()};
  /// Requests to verify the database are ignored until then.
  std::atomic<base::Instant> next_verification_{base::Instant::min()};
  LowPriorityThreads threads_{"repair"};
};

}  // namespace etcdpp::server
