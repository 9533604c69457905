#pragma once

#include <functional>
#include <utility>

#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/member/loops/task_loop.h>
#include <etcdpp/state/member_state.h>

#include "own_proposals.h"

namespace etcdpp::server {

/// Tells the cluster this member's name and client URLs. Once that entry is applied, the member may serve clients.
///
/// Threads: the task loop.
class Publisher {
 public:
  struct Ports {
    const config::Config& config;
    MemberState& member;
    TaskLoop& tasks;
    base::Logger& logger;
    ProposeOwn propose;
    /// Called once, when the member is published. It may be empty.
    std::function<void()> on_ready;
  };
  explicit Publisher(Ports ports) : ports_(std::move(ports)) {}

  /// Call this whenever there is a new leader. A proposal that fails is repeated until the member stops.
  void publish_attributes();
  /// Call this after a snapshot was installed. It repeats a pending proposal, because an entry that arrives inside a
  /// snapshot is never answered.
  void snapshot_installed() {
    publishing_ = false;
    publish_attributes();
  }

 private:
  Ports ports_;
  bool publishing_ = false;  // our attributes are proposed, or will be
};

}  // namespace etcdpp::server
