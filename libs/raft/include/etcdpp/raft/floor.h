#pragma once

#include <algorithm>
#include <utility>

#include <etcdpp/raft/types.h>

namespace etcdpp::raft {

/// What a node keeps of its promises after it has lost its log. With a floor, it can return under the same id.
///
/// The caller stores the floor durably before it drops the log, and passes it in Config::floor at each start until
/// RawNode::floor() is empty. Under a floor, a node
///
/// 1. acts only in terms above `term`. It therefore cannot vote twice in a term. Its first answer also deposes a leader
///    that remembers the lost acknowledgements, and the next leader finds an empty follower.
/// 2. grants votes and pre-votes only to a candidate whose last entry reaches both the floor and its own log. It thus
///    grants none that the lost log would have refused.
/// 3. never campaigns, not even on MsgTimeoutNow. It acknowledges entries as usual.
/// 4. drops the floor when it has synced and applied an entry or a snapshot of a term above `term`. The leader that
/// made
///    this entry had everything that the lost acknowledgements helped to commit, so this log has it again.
///
/// The other nodes need not know about floors. libs/raft/model checks these rules.
struct Floor {
  /// The highest term in which the node may have voted or acknowledged anything.
  Term term = 0;
  /// The term and the index of the last entry of the lost log, or any higher pair.
  Term log_term = 0;
  Index index = 0;

  /// The floor of a node that does not know where its log ended. Only an entry of a later term reaches it.
  static constexpr Floor above(Term highest) { return {.term = highest, .log_term = highest, .index = kNoLimit}; }

  /// Whether a log with this last entry is at least as up to date as the lost one.
  constexpr bool reached_by(Term last_term, Index last_index) const {
    return std::pair(last_term, last_index) >= std::pair(log_term, index);
  }
  /// The floor that keeps the promises of both. A node needs it if it loses its log again while it is under a floor.
  constexpr Floor joined_with(const Floor& other) const {
    Floor joined = reached_by(other.log_term, other.index) ? other : *this;
    joined.term = std::max(term, other.term);
    return joined;
  }

  friend bool operator==(const Floor&, const Floor&) = default;
};

}  // namespace etcdpp::raft
