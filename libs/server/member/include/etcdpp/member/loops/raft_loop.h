#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <etcdpp/member/loops/peers.h>
#include <etcdpp/member/loops/proposer.h>
#include <etcdpp/member/loops/raft_policy.h>
#include <etcdpp/member/loops/raft_report.h>
#include <etcdpp/member/loops/read_indexer.h>
#include <etcdpp/member/loops/transfer_holds.h>
#include <etcdpp/member/loops/wal_loop.h>
#include <etcdpp/raft/node.h>
#include <etcdpp/raft/storage.h>
#include <etcdpp/state/apply/apply_loop.h>
#include <etcdpp/state/failure.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

/// What the raft loop tells its owner. The calls come from within a step, and must not wait.
class RaftListener {
 public:
  virtual ~RaftListener() = default;
  /// Another member leads now.
  virtual void on_following() = 0;
  /// This member is not the leader any more, or never was.
  virtual void on_not_leading() = 0;
  /// Raft has dropped the floor with which it began.
  virtual void on_floor_dropped() = 0;
};

/// Steps raft, and hands out its Ready (hops 5, 6 and 9 of a Put). Only handle_ready() decides what must be on disk
/// before a message is sent, or before an entry is applied. RaftPolicy decides about elections, and refuses messages.
///
/// Threads: step() from one thread at a time, everything else from any thread. The other loops send their results as
/// messages, so raft waits for none of them. Limits: the inbox of raft has a size in bytes. The member's own proposals
/// wait in the Proposer, until a step finds a leader that takes them.
class RaftLoop final : public raft::NodeOwner, public StorageAcknowledgements, public RaftPort {
 public:
  struct Ports {
    Peers& peers;
    TransferHolds& holds;
    Proposer& proposer;
    ReadIndexer& read_indexer;
    MemberState& member;
    Failure& failure;
    base::Logger& logger;
    const base::Clock& clock;
    const config::Config& config;
    RaftListener& listener;
    /// Wakes the thread that steps this loop.
    std::function<void()> wake;
  };

  RaftLoop(raft::RawNode raw, std::unique_ptr<raft::MemoryStorage> storage, std::size_t inbox_bytes, Ports ports);

  /// Connects the loops that get work from this one. Call it before the first step.
  void connect(WalLoop& wal, ApplyLoop& apply) {
    wal_ = &wal;
    apply_ = &apply;
  }

  void tick();
  /// Takes a message from another member. Returns false if the inbox is full; the message is then lost.
  bool receive(raft::Message message) { return node_.receive(std::move(message)); }
  bool start_read_index(base::SharedBytes context) { return node_.read_index(std::move(context)); }

  /// Handles the messages in the inbox, and passes on the results. Returns false if there were none.
  bool step();

  /// Messages to this member were lost. Threads: any.
  void peer_unreachable(raft::NodeId id) { node_.report_unreachable(id); }
  /// The process of another member has ended. If that member leads, this one helps to elect its successor. Threads: any.
  void process_ended(raft::NodeId id);
  /// No byte of this MsgProp has left this member. Its entries go to the next leader, or to the same one later. Threads: any.
  void proposal_not_sent(const raft::Message& message) { ports_.proposer.not_sent(message); }
  /// Threads: any. The answer comes in the thread of the loop.
  void transfer_leadership(RaftPolicy::Transfer transfer);

  /// Offers a snapshot whose database is ready to be installed. It is committed state, so it is offered in the name of the
  /// present leader, even if another one has sent it. `decided` gets whether raft accepts it, or kNoLeader. If the loop
  /// stops first, `decided` is destroyed without having run. Threads: any.
  void offer_snapshot(raft::Message message, std::move_only_function<void(base::Result<bool>)> decided);
  /// A snapshot of this index was sent to another member as a whole, or was not. Call it for each MsgSnap. Threads: any.
  void snapshot_sent(raft::NodeId to, bool sent, raft::Index index);

  /// The entries up to `index` have been applied. Those before `index - catchup` are removed from memory.
  void compact_log(std::uint64_t index, std::uint64_t catchup);
  /// Calls `reply` in the thread of the loop.
  void status(std::function<void(raft::Status)> reply) {
    node_.run([this, reply = std::move(reply)] { reply(node_.raw().status()); });
  }
  /// For the invariants that the simulator checks between two steps.
  const raft::RawNode& raft() const { return const_cast<raft::Node&>(node_).raw(); }
  void stop() { node_.stop(); }
  /// Threads: any.
  bool stopping() const { return node_.stopping(); }

  // Called by raft, the log and apply.
  void handle_ready(raft::Ready ready) override;
  void propose_now() override;
  /// These are proposals of other members, which repeat them or let them time out.
  void proposal_refused(const raft::Proposal&, const base::Error&) override {}
  void message_refused(raft::NodeId from, raft::MessageType type, const base::Error& why) override;
  bool admits(const raft::Message& message) override;
  void append_durable(std::vector<raft::Message> responses) override { route(std::move(responses)); }
  void conf_change_applied(raft::ConfChange change, std::uint64_t entry_index) override;
  void apply_done(std::vector<raft::Message> responses) override { route(std::move(responses)); }
  void answer_later(Waiter waiter, base::Result<ResponseMessage> result) override;

 private:
  void save(raft::Message append);
  void route(std::vector<raft::Message> responses);
  void soft_state_changed(const raft::SoftState& state);
  /// Up to where another member has the log of this leader.
  std::optional<raft::Index> match_of(raft::NodeId id);
  void compact_now(std::uint64_t index, std::uint64_t catchup);

  std::unique_ptr<raft::MemoryStorage> storage_;
  raft::Node node_;
  Ports ports_;
  WalLoop* wal_ = nullptr;
  ApplyLoop* apply_ = nullptr;
  AnswerBatch answers_;
  RaftPolicy policy_{node_.raw(), *storage_, ports_.peers, ports_.config, ports_.logger};
  RaftReport report_{node_.raw(), ports_.config, ports_.member, ports_.failure, ports_.logger, ports_.clock.now()};
  std::uint64_t compacted_to_ = 0;
  bool under_floor_ = node_.raw().floor().has_value();
};

}  // namespace etcdpp::server
