#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/raft/raw_node.h>

#include "output.h"

namespace etcdpp::raft::transcript {

/// The reason why something was not possible, in the words of the format. It is empty for success.
using Failure = std::string;

/// The log in memory. Its snapshot is always the newest state that this node has reached by applying entries. As in the
/// original, a received snapshot does not count.
class NodeStorage final : public Storage {
 public:
  MemoryStorage memory;
  Snapshot newest;

  base::Result<InitialState> initial_state() override { return memory.initial_state(); }
  base::Result<> entries(Index lo, Index hi, std::uint64_t max_bytes, std::vector<Entry>& out) override {
    return memory.entries(lo, hi, max_bytes, out);
  }
  base::Result<Term> term(Index i) override { return memory.term(i); }
  Index first_index() override { return memory.first_index(); }
  Index last_index() override { return memory.last_index(); }
  base::Result<Snapshot> snapshot() override { return newest; }
};

struct Node {
  Config config;
  std::unique_ptr<NodeStorage> storage;
  std::unique_ptr<RawNode> raw;
  /// The position of the application, including received snapshots.
  SnapshotMetadata applied;
  /// For asynchronous storage: the work that its threads have not done yet.
  std::deque<Message> append_work;
  std::deque<Message> apply_work;
};

/// A node that should get its waiting messages, or for which they are dropped.
struct Recipient {
  NodeId id;
  bool drop = false;
};

/// Nodes 1, 2, … in one process, with their disks, the messages in flight, and the work of their storage threads.
/// Everything happens only by a command, and is printed.
class Cluster {
 public:
  explicit Cluster(Output& output) : output_(output) {}

  std::size_t size() const { return nodes_.size(); }
  Node& operator[](NodeId id) { return nodes_[id - 1]; }
  std::deque<Node>& nodes() { return nodes_; }

  /// Adds nodes that begin with this snapshot. A snapshot with index 0 means none.
  Failure add(std::uint64_t count, const Config& config, const Snapshot& snapshot);
  /// The process ends. What its storage has not received is lost, but what it has applied is not.
  Failure restart(Node& node);
  /// The node loses its log and what it has applied, and starts under this floor.
  Failure lose_log(Node& node, const Floor& floor);

  void send(Message message) { messages_.push_back(std::move(message)); }
  /// Delivers or drops the messages in flight, of one type or of all types. Returns their number.
  std::size_t deliver(std::optional<MessageType> type, const std::vector<Recipient>& recipients);

  Failure process_ready(Node& node);
  Failure process_append(Node& node);
  Failure process_apply(Node& node);
  /// Does all of the above, until none of these nodes has anything to do.
  Failure stabilize(const std::vector<NodeId>& ids);

 private:
  Failure start(Node& node);
  bool waiting(NodeId to) const;
  std::vector<Message> take(NodeId to, std::optional<MessageType> type, bool drop);
  Failure write(Node& node, const HardState& hard_state, const std::vector<Entry>& entries, const std::shared_ptr<const Snapshot>& snapshot);
  Failure apply(Node& node, const std::vector<Entry>& entries);
  void answer(std::vector<Message> responses);
  Failure indented(const std::function<Failure()>& work);

  Output& output_;
  std::deque<Node> nodes_;
  std::vector<Message> messages_;
};

}  // namespace etcdpp::raft::transcript
