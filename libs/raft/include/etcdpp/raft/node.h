#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <variant>
#include <vector>

#include <etcdpp/base/mailbox.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/raw_node.h>

namespace etcdpp::raft {

/// Entries that are proposed together: all of them enter the log, or none.
struct Proposal {
  std::vector<Entry> entries{};      ///< Type and data. The leader sets term and index.
  std::uint64_t ticket = 0;          ///< The proposer chooses this number, to recognize the proposal if it is refused.
  std::uint32_t max_wait_ticks = 0;  ///< How long it may wait for a leader; 0 means without limit.
  /// If this is not 0, the proposal is refused unless this node leads in this term when it is handled. It then neither
  /// waits for a leader nor is forwarded.
  Term only_in_term = 0;
};

/// The owner of a Node, which receives its results. All calls come from within Node::step, in the thread that called
/// it.
class NodeOwner {
 public:
  virtual ~NodeOwner() = default;
  /// Handles a Ready (etcd: readyc). In synchronous mode, call Node::advance() when it is done; no further Ready comes
  /// before that.
  virtual void handle_ready(Ready ready) = 0;
  /// The proposal has not entered any log. The reason is kProposalDropped, kProposalExpired or kStopped.
  virtual void proposal_refused(const Proposal& proposal, const base::Error& why) = 0;
  /// A message of a peer was refused. After kLostEntries the node must stop; other reasons only need a debug line in the log.
  virtual void message_refused(NodeId from, MessageType type, const base::Error& why) = 0;
  /// Called with each message of a peer, just before raft sees it. If the result is false, the message is lost, as in a network.
  virtual bool admits(const Message& /*message*/) { return true; }
  /// Called in each step after the inputs and before the Readies, if raft has a leader that takes proposals. An owner
  /// that keeps its own proposals passes them to Node::raw() now, so that they share a Ready with everything else.
  virtual void propose_now() {}
};

/// The loop around a RawNode. It has a bounded inbox, and a step() that handles everything in it. The kinds of input
/// correspond to etcd's channels, which the comments name.
///
/// The server's raft loop owns one. I/O threads, the timer and the storage loops send to it.
/// Threads: any thread may send. Only the owner calls step(), wait_until() and raw(). Without threads, in the
/// simulator, the owner calls step() after something was sent.
/// Order: inputs are handled in the order in which they were sent. All proposals that one step() finds are appended
/// together. Without a leader, proposals wait here (etcd blocks the callers instead). The bytes of these waiting
/// proposals count towards `inbox_bytes`.
/// Bounds: `inbox_bytes` limits the requests of clients, including those that a peer has forwarded. A sender whose call
/// returns false should stop reading the source of its requests. All other messages of peers have their own bound, so
/// waiting requests never keep out acknowledgements, heartbeats and votes. Ticks and the acknowledgements of the
/// storage ignore the bounds, because handling them frees space.
class Node {
 public:
  /// The bound for messages of peers. With the default limits, about 64 of the largest MsgApp fit. An owner that steps the
  /// node whenever messages arrive never needs so much. A message that does not fit is dropped, and raft sends it again.
  static constexpr std::size_t kPeerInboxBytes = 64 << 20;

  Node(RawNode raw, NodeOwner& owner, bool async_storage_writes, std::size_t inbox_bytes);

  /// Sends a proposal (etcd: propc). Returns false if the inbox is full or the node is stopped.
  bool propose(Proposal proposal);
  /// Sends a message of a peer (etcd: recvc). Returns false if there is no room; the message is then lost, as in a
  /// network. A MsgProp becomes a Proposal without a ticket, and its `log_term` becomes Proposal::only_in_term.
  bool receive(Message message);
  /// Delivers the `responses` of a MsgStorageAppend or MsgStorageApply whose work is done. They are always accepted.
  void storage_done(std::vector<Message> responses);
  /// Runs `what` in the thread of the owner, after everything that was sent before has been handled. It may call raw(),
  /// for example to apply a committed conf change (etcd: confc) or to read the status. If the node stops first, `what` is
  /// destroyed without having run.
  void run(std::move_only_function<void()> what);
  /// See RawNode::advance (etcd: advancec).
  void advance();
  /// See RawNode::tick (etcd: tickc).
  void tick();
  void campaign();
  bool read_index(base::SharedBytes context);
  void transfer_leader(NodeId transferee);
  void forget_leader();
  void report_unreachable(NodeId peer);
  void report_snapshot(NodeId peer, bool sent, Index index = 0);
  /// Refuses further input. The next step() refuses the waiting proposals with kStopped.
  void stop();

  /// Handles everything in the inbox, and hands out Readies until there are none, or until one waits for advance().
  /// Returns true if there was anything to do.
  bool step();
  /// Sleeps until there is input, or until the time `until`.
  void wait_until(base::Instant until) { inbox_.wait_until(until); }
  void wait() { inbox_.wait(); }
  /// For an owner that sleeps elsewhere: each sender calls `wake` after its input. Call this before anything is sent.
  void wake_with(std::function<void()> wake) { inbox_.wake_with(std::move(wake)); }
  bool stopped() const { return stopped_; }
  /// Whether stop() was called, so that a refusal is final. Any thread may ask.
  bool stopping() const { return inbox_.closed(); }
  /// Whether the requests of clients fill a quarter of `inbox_bytes`. If so, stop reading from clients; the remaining
  /// space is for requests that have been read already. Any thread may ask.
  bool crowded() const { return held_bytes_.load(std::memory_order_relaxed) + inbox_.cost() >= inbox_bytes_ / 4; }

  RawNode& raw() { return raw_; }

  [[deprecated("use run() and raw()")]] void apply_conf_change(ConfChangeV2 change, Index index,
                                                               std::function<void(base::Result<ConfState>)> reply) {
    run([this, asked = std::move(change), index, answer = std::move(reply)] { answer(raw_.apply_conf_change(asked, index)); });
  }
  [[deprecated("use run() and raw()")]] void status(std::function<void(Status)> reply) {
    run([this, answer = std::move(reply)] { answer(raw_.status()); });
  }

 private:
  struct Receive { Message message; std::size_t cost; };
  struct StorageDone { std::vector<Message> responses; };
  struct Run { std::move_only_function<void()> what; };
  struct Advance {};
  struct Tick {};
  struct Campaign {};
  struct ReadIndex { base::SharedBytes context; };
  struct TransferLeader { NodeId transferee; };
  struct ForgetLeader {};
  struct ReportUnreachable { NodeId peer; };
  struct ReportSnapshot { NodeId peer; bool sent; Index index; };
  struct Stop {};
  using Input = std::variant<Proposal, Receive, StorageDone, Run, Advance, Tick, Campaign, ReadIndex, TransferLeader,
                             ForgetLeader, ReportUnreachable, ReportSnapshot, Stop>;
  struct Held { Proposal proposal; std::size_t cost; std::uint64_t deadline_tick; };

  bool push_from_peer(Input input, std::size_t cost);
  bool push_proposal(Input&& input, std::size_t cost);
  void take(Input& input);
  void hold(Proposal proposal);
  void refuse_overtaken();
  bool takes_proposals() const;
  void propose_held();
  void expire_held();
  void refuse_all(const base::Error& why);
  bool hand_out();

  RawNode raw_;
  NodeOwner& owner_;
  const bool async_storage_writes_;
  const std::size_t inbox_bytes_;
  base::Mailbox<Input> inbox_;
  // The bytes in the inbox that count towards kPeerInboxBytes. inbox_.cost() counts only the requests of clients.
  std::atomic<std::size_t> peer_bytes_{0};
  // The bytes of the proposals that have left the inbox and wait for a leader.
  std::atomic<std::size_t> held_bytes_{0};

  // Only the thread of the owner uses the following members.
  std::vector<Input> drained_;
  std::deque<Held> held_;
  std::uint64_t ticks_ = 0;
  bool ready_in_flight_ = false;
  bool stopped_ = false;
};

}  // namespace etcdpp::raft
