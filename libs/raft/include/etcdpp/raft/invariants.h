#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <etcdpp/raft/raw_node.h>

namespace etcdpp::raft {

/// Checks the conditions that always hold for one node: applied ≤ applying ≤ committed ≤ last index; a leader names
/// itself as the leader; match < next; the terms in the log never decrease. Returns a sentence about the first
/// violation, or an empty string. It reads all unstable entries (those that are not on disk yet).
std::string check_invariants(const RawNode& node);

/// Checks Raft's guarantees for a whole cluster (Raft thesis, figure 3.2): election safety, leader completeness, log
/// matching, state machine safety, and commit indices that never decrease.
///
/// Tests and the simulator call observe() after each step of a node. Threads: one. Each function returns a sentence
/// about the first violation, or an empty string.
class ClusterInvariants {
 public:
  /// Call it after each input of this node.
  std::string observe(const RawNode& node);
  /// The node has restarted. Its commit index may now be lower than before.
  void restarted(NodeId id) { observed_.erase(id); }
  /// Call it before a node applies this entry.
  std::string applying(const Entry& entry) const;
  /// The highest commit index that any node has had.
  Index committed() const { return committed_.size(); }
  const Entry& entry(Index index) const { return committed_[index - 1].entry; }
  /// A hash of all payloads up to `index`. It stands for the state of an application that stores all of them.
  std::uint64_t state_at(Index index) const { return index == 0 ? 0 : committed_[index - 1].state; }

 private:
  struct Committed {
    Entry entry;
    Term in_term;  ///< The term of the leader that committed it.
    std::uint64_t state;
  };
  /// An entry that was seen in some log. Every entry with this index and term must be equal to it, and must follow an
  /// entry of the term previous_term.
  struct Seen {
    Term term;
    Term previous_term;
    Entry entry;
  };
  /// What observe() has seen of a node since its start.
  struct Observed {
    Index committed = 0;
    Index last_index = 0;
    Term last_term = 0;
  };
  struct Leader {
    NodeId id;
    Index complete_up_to = 0;
  };

  std::string observe_log(const Raft& raft, Observed& before);
  std::string observe_committed(const Raft& raft, Index& seen);
  std::string observe_leadership(const Raft& raft);

  std::map<Term, Leader> leaders_;
  /// The entries by index. None is missed, because each entry first appears in the unstable part of some log.
  std::map<Index, std::vector<Seen>> seen_;
  std::map<NodeId, Observed> observed_;
  std::vector<Committed> committed_;
};

}  // namespace etcdpp::raft
