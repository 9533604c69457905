#include "replacement.h"

#include <fmt/format.h>

#include <cstddef>
#include <optional>

#include "machine.h"
#include "operator.h"

namespace etcdpp::sim {

Machine* Replacement::current_leader() const {
  for (Machine* machine : world_.machines) {
    if (machine->serving() && machine->member().state().is_leader() &&
        machine->applied() == world_.invariants.committed())
      return machine;
  }
  return nullptr;
}

Machine* Replacement::machine_of(raft::NodeId id) const {
  for (Machine* machine : world_.machines) {
    if (machine->id() == id && machine->running()) return machine;
  }
  return nullptr;
}

void Replacement::ask() {
  Machine* const leader = current_leader();
  if (leader == nullptr) return;
  const base::Instant long_ago = world_.agenda.now() - std::chrono::hours(1);
  const server::Connections connections{
      .self = leader->id(), .now = world_.agenda.now(), .active_since = [&](raft::NodeId id) {
        return machine_of(id) != nullptr ? std::optional(long_ago) : std::nullopt;
      }};
  const std::int64_t max_learners = leader->member().config().max_learners;
  const auto step = next_replacement_step(leader->member().facts()->membership, request_, connections, max_learners);
  if (!step) return world_.trace.line("replacement: " + step.error().message());
  using enum server::ReplacementStep::Kind;
  switch (step->kind) {
    case kRemove:
      return propose_change(world_, *leader, {.type = raft::ConfChangeType::kRemoveNode, .node_id = step->id});
    case kAdd: {
      wal::MemberRecord learner;
      learner.id = offered_id_;
      learner.peer_urls = request_.peer_urls;
      learner.is_learner = true;
      return propose_change(world_, *leader,
                            {.type = raft::ConfChangeType::kAddLearnerNode,
                             .node_id = learner.id,
                             .context = server::addition_json(learner, static_cast<std::size_t>(max_learners))});
    }
    case kJoin:
      request_.new_id = step->id;
      return;
    case kPromote:
      return propose_change(world_, *leader, promotion_of(step->id));
    case kDone:
      done_ = true;
      return;
  }
}

}  // namespace etcdpp::sim
