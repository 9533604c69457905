#pragma once

#include <memory>
#include <optional>

#include <etcdpp/member/member.h>
#include <etcdpp/peering/origin_guard.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/peering/repair_monitor.h>
#include <etcdpp/peering/replacements.h>
#include <etcdpp/peering/restore_guard.h>
#include <etcdpp/peering/rollback_guard.h>
#include <etcdpp/peering/shadow/shadow.h>
#include <etcdpp/scrub/scrubber.h>

#include "client_ports.h"

namespace etcdpp::server {

/// Owns what keeps wrong data out of the cluster: the guards of Raft messages, the scrub, the shadow's comparisons, and
/// the repairs and replacements that follow from them.
///
/// Threads: open(), start() and stop() in the owner's; the rest in any. Destroy it only after the network has stopped.
class Safeguards {
 public:
  struct Parts {
    const Server::Options& options;
    Member& member;
    PeerNetwork& network;
    net::IoThread& peer_thread;
    std::shared_ptr<net::Tls> peer_tls;
    ClientPorts& ports;
    ReaderPool& readers;
  };
  explicit Safeguards(Parts parts);

  /// Call it before the network starts. `existed` tells whether the data directory had a member before this start.
  base::Result<> open(bool existed);
  /// Call it once the member's threads run.
  base::Result<> start();
  void stop();

  void report_damage(scrub::Part part, const base::Error& damage);
  /// The data of this member are wrong. Its clients shall go on elsewhere.
  void turn_away();
  void collect(Families& families);

  RepairMonitor& repairs() { return repairs_; }
  /// Null without --shadow.
  const Shadow* shadow() const { return shadow_ ? &*shadow_ : nullptr; }
  bool awaits_promotion() const { return replacements_.in_progress(); }

 private:
  /// Turns clients away from the start if the data were found wrong before.
  base::Result<> recall_divergence(bool existed);
  base::Result<> guard_restore();
  void guard_rollback(bool existed);
  void guard_origin();
  void add_scrubber();

  const Parts parts_;
  Member& member_ = parts_.member;
  PeerNetwork& network_ = parts_.network;
  const config::Config& config_ = parts_.options.config;
  base::Env& env_ = parts_.options.env;
  base::Logger& logger_ = parts_.options.logger;
  RepairMonitor repairs_;
  const MemberChanges changes_{member_.basics(), member_.cluster(), network_};
  Replacements replacements_;
  std::optional<Shadow> shadow_;
  std::optional<RestoreGuard> restore_guard_;  // empty unless the member was restored in place
  std::optional<RollbackGuard> rollback_guard_;
  std::optional<OriginGuard> origin_guard_;
  std::optional<scrub::Scrubber> scrubber_;  // empty if --scrub-interval is 0
  LowPriorityThreads scrub_thread_{"scrub"};
};

}  // namespace etcdpp::server
