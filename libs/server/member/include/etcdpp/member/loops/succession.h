#pragma once

#include <deque>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/member/loops/peers.h>
#include <etcdpp/raft/raw_node.h>

namespace etcdpp::server {

/// Elects a new leader at once when the process of the old one has ended, instead of after an election timeout.
///
/// Each member forgets the leader on its own evidence (transport::EndEvidence), and never because another one says so.
/// It then asks for pre-votes, even without --pre-vote. Members that still hear the leader ignore them, so wrong
/// evidence costs nothing: the next heartbeat ends all of this. Members of etcd ignore them until their election
/// timeout.
///
/// Two candidates at a time would split the votes. These rules prevent that:
///
///   - The voters take turns by their ids. A turn is longer than a round trip.
///   - A member that grants a pre-vote gives that candidate time to win.
///   - If two requests cross, the longer log wins, and then the lower id.
///   - A member that is asked by one with a shorter log does not wait for its turn.
///   - A request that came before this member's own evidence is answered as soon as the evidence is complete.
///
/// Threads: the raft loop. Limit: kMaxEarlyRequests are remembered.
class Succession {
 public:
  static constexpr std::size_t kMaxEarlyRequests = 16;

  /// All arguments must outlive this object.
  Succession(raft::RawNode& raft, const Peers& peers, base::Logger& logger, base::Duration election_timeout)
      : raft_(raft), peers_(peers), logger_(logger), election_timeout_(election_timeout) {}

  /// Forgets the leader and begins. `sync` is what an fdatasync of the log takes. Returns the time when this gives up,
  /// and leaves the rest to raft's ordinary election.
  base::Instant begin(base::Instant now, base::Duration sync);
  /// Whether raft may see this message of another member.
  bool admits(const raft::Message& message, base::Instant now);
  /// Asks for votes if that is due, and returns whether it did. Call it after each step of raft.
  bool step(base::Instant now);
  /// The time at which step() must be called next, if that has changed since the last call.
  std::optional<base::Instant> take_alarm();
  /// Whether this has begun, and has neither led to a leader nor given up.
  bool under_way() const { return running_ && raft_.soft_state().lead == raft::kNone; }

 private:
  struct EarlyRequest {
    raft::Message message;
    base::Instant arrived;
  };

  bool weigh_rival(const raft::Message& request, base::Instant now);
  void keep_quiet_until(base::Instant time);

  raft::RawNode& raft_;
  const Peers& peers_;
  base::Logger& logger_;
  const base::Duration election_timeout_;
  std::deque<EarlyRequest> early_requests_;

  bool running_ = false;
  bool votes_ = false;       // false for a learner
  raft::Term term_ = 0;      // a higher one shows that somebody has begun to ask for real votes
  base::Duration travel_{};  // what the network and the disks add to one round of an election, with a reserve
  base::Duration voting_{};  // the time that the next election gets; each one that fails doubles it
  base::Instant next_attempt_{};
  base::Instant quiet_until_{};  // somebody else may be winning until then
  base::Instant alarm_{};        // the last result of take_alarm()
  base::Instant until_{};
};

}  // namespace etcdpp::server
