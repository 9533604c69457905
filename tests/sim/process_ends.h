#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <vector>

#include <etcdpp/raft/types.h>

#include "world.h"

namespace etcdpp::sim {

/// What the transport of one machine sees when the process on another one ends: its streams are closed, and its machine
/// refuses connections. The decision is that of the real transport::EndEvidence. A machine without power says nothing.
class ProcessEnds {
 public:
  ProcessEnds(World& world, std::size_t machine);
  ~ProcessEnds();

  /// The process on this machine has ended. If its machine lives on, the others see that its streams are closed.
  void own_process_ended(bool machine_lives);
  /// A message has arrived.
  void heard(const raft::Message& message);
  /// Takes out the proposals for members to which there is no stream. Each needs a connection of its own, and comes
  /// back to the member if that is refused.
  void post_proposals(std::vector<raft::Message>& messages);

 private:
  class Peer;

  World& world_;
  const std::size_t machine_;
  std::array<std::unique_ptr<Peer>, kMostMachines> peers_;
};

}  // namespace etcdpp::sim
