#include "operator.h"

#include <fmt/format.h>

#include <algorithm>

#include <etcdpp/config/identity.h>
#include <etcdpp/state/membership_rules.h>

namespace etcdpp::sim {

std::vector<server::MemberRecord> Operator::records() const {
  Machine* newest = nullptr;
  for (const auto& machine : machines_)
    if (machine->running() && (!newest || machine->applied() > newest->applied())) newest = machine.get();
  std::vector<server::MemberRecord> records;
  if (!newest) return records;
  for (const auto& [id, record] : newest->member().facts()->membership.members()) records.push_back(record);
  return records;
}

const MembersByLog& Operator::members_by_log() {
  while (followed_ < world_.invariants.committed())
    if (!by_log_.apply(world_.invariants.entry(++followed_))) world_.violate(fmt::format("entry {} is a conf change that nobody can read", followed_));
  return by_log_;
}

MachineSet Operator::members() {
  MachineSet machines = 0;
  for (std::size_t i = 0; i < machines_.size(); ++i)
    if (members_by_log().present().contains(machines_[i]->id())) machines |= MachineSet{1} << i;
  return machines;
}

MachineSet Operator::voters() {
  MachineSet machines = members();
  for (std::size_t i = 0; i < machines_.size(); ++i)
    if ((machines >> i & 1) != 0 && members_by_log().present().at(machines_[i]->id())) machines &= ~(MachineSet{1} << i);
  return machines;
}

Machine* Operator::anybody(base::Random& random) {
  std::vector<Machine*> serving;
  for (const auto& machine : machines_)
    if (machine->serving()) serving.push_back(machine.get());
  return serving.empty() ? nullptr : serving[random.below(serving.size())];
}

void propose_change(World& world, Machine& through, raft::ConfChange change) {
  world.trace.line(fmt::format("operator: {} of {:x} through {}", raft::to_string(change.type), change.node_id, through.name()));
  through.member().proposer().propose_conf_change(
      std::move(change),
      [&world](const base::Result<server::ResponseMessage>& result) {
        world.trace.line("operator: " + (result ? "done" : result.error().message()));
      },
      through.answers());
  through.rouse();
}

raft::ConfChange promotion_of(raft::NodeId learner) {
  return {.type = raft::ConfChangeType::kAddNode, .node_id = learner, .context = fmt::format(R"({{"id":{},"peerURLs":null,"isPromote":true}})", learner)};
}

void Operator::add(base::Random& random) {
  Machine* through = anybody(random);
  if (!through || machines_.size() == kMostMachines) return;
  wal::MemberRecord record;
  record.peer_urls = {fmt::format("http://m{}:2380", machines_.size() + 1)};
  record.id = config::member_id(record.peer_urls, "", through->member().clock().wall_milliseconds() / 1000);
  record.is_learner = random.one_in(2);
  const raft::ConfChangeType type = record.is_learner ? raft::ConfChangeType::kAddLearnerNode : raft::ConfChangeType::kAddNode;
  const server::Joining joining{record.id, through->member().state().cluster_id};
  build_(joining);
  // An entry without the limit, as etcd makes it, needs the same --max-learners on all members.
  const auto limit = static_cast<std::size_t>(through->member().config().max_learners);
  propose_change(world_, *through, {.type = type, .node_id = record.id, .context = world_.history.settings_differ ? server::addition_json(record, limit) : wal::member_json(record)});
}

void Operator::promote(base::Random& random) {
  Machine* through = anybody(random);
  std::vector<server::MemberRecord> learners = records();
  std::erase_if(learners, [](const server::MemberRecord& record) { return !record.is_learner; });
  if (!through || learners.empty()) return;
  propose_change(world_, *through, promotion_of(learners[random.below(learners.size())].id));
}

void Operator::remove(base::Random& random) {
  Machine* through = anybody(random);
  const std::vector<server::MemberRecord> members = records();
  if (!through || members.empty()) return;
  // It may be the last voter, and the members must then refuse.
  const server::MemberRecord& leaving = members[random.below(members.size())];
  propose_change(world_, *through, {.type = raft::ConfChangeType::kRemoveNode, .node_id = leaving.id});
}

}  // namespace etcdpp::sim
