#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/raft/floor.h>
#include <etcdpp/raft/ready.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::raft {

enum class ProgressState { kProbe, kReplicate, kSnapshot };
/// "StateProbe", "StateReplicate", "StateSnapshot".
const char* to_string(ProgressState state);

/// What a leader knows about one follower.
struct ProgressStatus {
  NodeId id = kNone;
  ProgressState state = ProgressState::kProbe;
  Index match = 0;
  Index next = 0;
  Index pending_snapshot = 0;
  bool is_learner = false;
  bool recent_active = false;
  bool paused = false;
  std::size_t inflight = 0;
  bool inflight_full = false;

  /// The format is etcd's: "StateReplicate match=11 next=12 paused inflight=3[full]".
  std::string describe() const;
};

/// A copy of the state of a node, for operators.
struct Status {
  NodeId id = kNone;
  HardState hard_state{};
  SoftState soft_state{};
  Index applied = 0;
  Index committed = 0;
  Index first_index = 0;
  Index last_index = 0;
  NodeId lead_transferee = kNone;
  ConfState conf_state{};
  /// One element per member, including the leader, sorted by id. It is empty unless this node is the leader.
  std::vector<ProgressStatus> progress{};
  std::optional<Floor> floor{};

  bool is_voter() const;
};

}  // namespace etcdpp::raft
