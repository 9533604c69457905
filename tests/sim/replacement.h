#pragma once

#include <utility>

#include <etcdpp/state/replacement.h>

#include "world.h"

namespace etcdpp::sim {

/// The way of one member to a new id. The product decides each step (server::next_replacement_step); this class stands
/// for the requests to the leader, and keeps the request where no damage reaches it.
class Replacement {
 public:
  /// `offered_id` is the id that the leader will give to the learner.
  Replacement(World& world, server::ReplacementRequest request, raft::NodeId offered_id)
      : world_(world), request_(std::move(request)), offered_id_(offered_id) {}

  /// Asks the leader for the next step, if there is one that knows everything committed. Its proposal may be lost.
  void ask();
  const server::ReplacementRequest& request() const { return request_; }
  bool done() const { return done_; }

 private:
  Machine* current_leader() const;
  Machine* machine_of(raft::NodeId id) const;

  World& world_;
  server::ReplacementRequest request_;
  const raft::NodeId offered_id_;
  bool done_ = false;
};

}  // namespace etcdpp::sim
