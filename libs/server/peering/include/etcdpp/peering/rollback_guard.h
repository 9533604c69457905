#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/net/http1.h>
#include <etcdpp/peering/message_filters.h>
#include <etcdpp/peering/peer_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// Detects that the data directory was wiped or reverted to an old copy, before the member votes.
///
/// Each member keeps in memory the highest term and committed index that each peer has acknowledged. A starting member
/// delays incoming Raft messages, and compares what its peers remember with its own WAL. A newly bootstrapped member
/// asks whether it has served before. If no peer responds, a rollback goes unnoticed.
///
/// Threads: the I/O thread of the peer port. At most kMaxHeld messages are delayed; further ones are dropped.
class RollbackGuard final : public MessageFilter {
 public:
  static constexpr std::size_t kMaxHeld = 64;
  using Answers = std::map<raft::NodeId, PeerAnswer>;

  /// What the directory had at the start.
  struct Start {
    raft::Term term;
    raft::Index last_index;
    bool founded_now;
  };
  struct Ports {
    const MemberState& member;
    /// The answers must come within an election timeout, and before the guard is destroyed.
    std::function<void(const net::OutgoingRequest&, std::move_only_function<void(Answers)>)> ask_others;
    /// Gets the messages that were held back.
    std::function<void(raft::Message)> release;
    /// Called with a description of the rollback. All messages are blocked afterwards.
    std::function<void(const std::string&)> on_rollback;
  };

  /// Without `start`, the guard checks nothing, and only answers the requests of peers on `server`.
  RollbackGuard(std::optional<Start> start, net::HttpServer& server, Ports ports);

  /// Holds messages back until the peers have answered.
  bool admits_incoming(raft::Message& message) override;
  base::Result<> admit_snapshot(raft::Message& /*message*/) override {
    return start_ ? base::Error(transport::Errc::kOverloaded) : base::Result<>();
  }
  /// A member with an emptied directory takes its first ID again if it reaches no peer. The cluster may have removed
  /// that ID long ago. So if this directory has never been used in the cluster, a removal counts as a rollback.
  bool admits_removal() override;

 private:
  struct Heard {
    raft::Term term = 0;
    raft::Index index = 0;
  };

  void remember(const raft::Message& message);
  void judge(const Answers& answers);
  /// Empty if the answer shows no rollback.
  std::string evidence_in(const PeerAnswer& answer) const;

  std::optional<Start> start_;  // empty when the others have been asked
  const Ports ports_;
  std::vector<raft::Message> held_;
  std::map<raft::NodeId, Heard> heard_;
};

}  // namespace etcdpp::server
