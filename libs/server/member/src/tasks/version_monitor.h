#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/state/cluster_facts.h>
#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/member_state.h>

#include "own_proposals.h"

namespace etcdpp::server {

/// The leader asks all members for their versions, and proposes what they have in common. The version of the storage
/// follows on each member. The leader also ends a downgrade when all members offer its target, which members of etcdpp
/// do if they hold that version (offered_version()).
///
/// Threads: the task loop.
class VersionMonitor {
 public:
  struct Ports {
    const config::Config& config;
    const MemberState& member;
    const base::Clock& clock;
    base::Logger& logger;
    std::function<std::shared_ptr<const ClusterFacts>()> facts;
    /// `done` runs in the task loop.
    std::function<void(std::vector<raft::NodeId> others, Done<MemberVersions> done)> ask_versions;
    ProposeOwn propose;
    std::function<void(std::string version)> set_storage_version;
  };
  explicit VersionMonitor(Ports ports) : ports_(std::move(ports)) {}

  void tick(base::Instant now) {
    if (now >= next_version_look_) look_at_versions();
  }
  /// A new leader calls this at once.
  void look_at_versions();

 private:
  void decide(const MemberVersions& versions);
  void end_downgrade(Version target);
  void propose_cluster_version(const std::string& before, Version next);
  void follow_cluster_version();
  void tell_of_hold();

  Ports ports_;
  base::Instant next_version_look_{};
  base::Instant next_downgrade_check_{};
  std::optional<Version> proposed_;  // until its proposal has been answered
  std::string told_version_;         // the version of the cluster when the hold was logged last
};

}  // namespace etcdpp::server
