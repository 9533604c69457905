#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/net/http1.h>
#include <etcdpp/peering/peer_client.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// Notices a data directory that was emptied or rolled back, before the member votes.
///
/// Each member remembers, while it runs, the highest term in which another one has voted, led or acknowledged, and the
/// highest committed entry that it has acknowledged. A member that starts holds back the first messages, and asks the
/// others for these. One that has just founded the cluster asks whether it has served before. Without an answer, the
/// messages pass, so a rollback can still go unnoticed.
///
/// Threads: that of the peer port. Limit: beyond kMaxHeld messages, further ones are dropped.
class RollbackGuard {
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
    /// Gets the evidence. No message passes afterwards.
    std::function<void(const std::string&)> on_rollback;
  };

  /// Without `start`, it only remembers for the others, which ask at `server`.
  RollbackGuard(std::optional<Start> start, net::HttpServer& server, Ports ports);

  /// Returns whether raft may have the message now. Otherwise it is taken.
  bool admit(raft::Message& message);
  /// Whether messages pass. A snapshot must wait for that too.
  bool is_open() const { return !start_; }
  /// Call it when another member says that this id was removed. An emptied member that reaches nobody founds the
  /// cluster again, under an id that an earlier replacement may have retired. So if this directory has never taken part
  /// in the cluster, the guard reports a rollback and returns true.
  bool take_removal_as_rollback();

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
