#pragma once

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/raft/raw_node.h>
#include <etcdpp/state/failure.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// Tells services, metrics and the operator what happens in raft. It decides nothing. Threads: the raft loop.
struct RaftReport {
  /// `writing` is WalLoop::pending_write(), and `last_index` the end of the entries that the WAL was given.
  void tick(base::Instant now, base::Duration writing, raft::Index last_index);
  void leader_changed(base::Instant now, raft::NodeId before);
  /// These stop the member, because its log must not take part any more.
  void lost_entries(const base::Error& why, const Membership& members);
  void contradiction(raft::Index index, raft::NodeId leader, const Membership& members);

  const raft::RawNode& raft;
  const config::Config& config;
  MemberState& member;
  Failure& failure;
  base::Logger& logger;
  base::Instant last_tick;
  base::Instant quorum_wait_began = last_tick;
  raft::Index committed_at_last_tick = 0;
};

}  // namespace etcdpp::server
