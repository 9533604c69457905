#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <etcdpp/base/random.h>
#include <etcdpp/raft/types.h>

#include "machine.h"
#include "members_by_log.h"
#include "world.h"

namespace etcdpp::sim {

/// Proposes a change of the members through one that serves. The answer goes into the trace.
void propose_change(World& world, Machine& through, raft::ConfChange change);
raft::ConfChange promotion_of(raft::NodeId learner);

/// The operator of a cluster, who adds, promotes and removes members through any member that serves. As in practice,
/// an answer may be lost, and then nobody knows whether the change has happened.
class Operator {
 public:
  using Machines = std::vector<std::unique_ptr<Machine>>;
  /// Builds a machine for a new member, and switches it on. It waits until the member belongs to the cluster.
  using Build = std::function<void(server::Joining)>;
  Operator(World& world, Machines& machines, Build build) : world_(world), machines_(machines), build_(std::move(build)) {}

  void add(base::Random& random);
  void promote(base::Random& random);
  void remove(base::Random& random);

  /// The members to which the committed entries lead.
  const MembersByLog& members_by_log();
  /// The machines whose members belong to the cluster now, and those that vote.
  MachineSet members();
  MachineSet voters();

 private:
  /// The members as the member knows them that has applied most.
  std::vector<server::MemberRecord> records() const;
  Machine* anybody(base::Random& random);

  World& world_;
  Machines& machines_;
  const Build build_;
  MembersByLog by_log_{static_cast<std::size_t>(config::Config().max_learners)};
  raft::Index followed_ = 0;
};

}  // namespace etcdpp::sim
