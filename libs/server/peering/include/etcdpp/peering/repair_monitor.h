#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/repair/finding.h>

namespace etcdpp::server {

class Member;
class Questions;

/// Decides when a member that still runs may stop for a repair. The repair itself is made by the next start.
///
/// It waits until the other voters are a sound majority, and no other member refills. So the reboot of a neighbour
/// stops nothing, and one bug cannot empty all members. A member that waits does not count as sound.
///
/// Threads: report() and withdraw_damage() from any; the rest in that of the owner. A thread of its own exists only
/// while there is work.
class RepairMonitor {
 public:
  struct Ports {
    Member& member;
    base::Env& env;
    std::shared_ptr<net::Tls> tls;
    /// Stops the member in order, and starts it again with this finding. It is null if the owner cannot do that.
    std::function<void(const repair::Finding&)> restart;
    /// How much of a database has arrived.
    std::function<std::uint64_t()> received_bytes;
  };
  explicit RepairMonitor(Ports ports) : ports_(std::move(ports)) {}
  RepairMonitor(const RepairMonitor&) = delete;
  RepairMonitor& operator=(const RepairMonitor&) = delete;
  ~RepairMonitor() { stop(); }

  /// Answers the question of other members about the condition of this one.
  void add_endpoint(net::HttpServer& peer_port);
  /// Tells the progress of a refill in the log. Call it when the member's threads run.
  void start();
  /// It can be called again.
  void stop();

  /// Tells of damage, or asks for a refill, and returns at once. The error says why no repair will come; a reason that
  /// only the files show goes to the log. The member then runs on. A second finding is ignored while one waits.
  base::Result<> report(repair::Finding finding);
  /// Withdraws a report of damage, because the files have been verified since. A requested refill stays.
  void withdraw_damage();

 private:
  /// Ends the pursuit if its finding was withdrawn, and returns whether it was.
  bool end_if_withdrawn();
  void pursue(const repair::Finding& finding);
  /// Lets a new entry follow the damage, and brings the database up to it. The old log is then not needed.
  void leave_damage_behind();
  /// Why this member must not stop now. Empty if it may.
  std::string objection(Questions& questions) const;

  const Ports ports_;
  std::mutex mutex_;
  bool pursuing_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool requested_ ETCDPP_GUARDED_BY(mutex_) = false;
  LowPriorityThreads threads_{"repair"};
};

}  // namespace etcdpp::server
