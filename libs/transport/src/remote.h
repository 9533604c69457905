#pragma once

#include <string>
#include <vector>

#include <etcdpp/raft/types.h>

#include "peer_link.h"
#include "pipeline.h"
#include "snapshot_sender.h"

namespace etcdpp::transport {

/// Another member that gets everything as requests. A peer is a remote with streams.
///
/// Two members are only remotes to each other while one of them has not applied the entry that added the other.
class Remote {
 public:
  Remote(Context& context, raft::NodeId id, std::vector<std::string> urls) : link(context, id, std::move(urls)), snapshots(link), pipeline_(link) {}

  PeerLink link;  // outlives what uses it
  SnapshotSender snapshots;

  void send(raft::Message message) {
    if (!pipeline_.send(std::move(message))) dropped();
  }
  /// The message did not fit into a queue. If it is a proposal, it goes back to the member.
  void not_sent(const raft::Message& message) {
    link.context.report_not_sent(message);
    dropped();
  }

 private:
  void dropped() {
    link.context.logger.debug("dropped internal Raft message since sending buffer is full", {{"remote-peer-id", base::hex(link.id)}});
    link.context.ledger.change(link.id, [](PeerNumbers& numbers) { ++numbers.sent_failures; });
    link.context.report_unreachable(link.id);
  }

  Pipeline pipeline_;
};

}  // namespace etcdpp::transport
