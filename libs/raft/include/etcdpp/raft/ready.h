#pragma once

#include <optional>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::raft {

enum class Role { kFollower, kCandidate, kLeader, kPreCandidate };
/// "StateFollower", "StateCandidate", "StateLeader", "StatePreCandidate".
const char* to_string(Role role);

/// The state that need not be on disk: the leader, and the role of this node.
struct SoftState {
  NodeId lead = kNone;
  Role role = Role::kFollower;

  friend bool operator==(const SoftState&, const SoftState&) = default;
};

/// The answer to a read_index() call. The application may answer the read when it has applied `index`. `context`
/// identifies the request.
struct ReadState {
  Index index = 0;
  base::SharedBytes context{};

  friend bool operator==(const ReadState&, const ReadState&) = default;
};

/// The work that a RawNode hands to its caller. The order matters for durability.
///
/// In synchronous mode, one Ready is in progress at a time:
///
/// 1. Write hard_state, then snapshot, then entries to disk, and sync if must_sync is set.
/// 2. Send the messages. A leader may send MsgApp, MsgHeartbeat and MsgSnap earlier, because they promise nothing about
///    its disk.
/// 3. Install the snapshot, if there is one. Apply committed_entries in order, and pass each conf change to
///    RawNode::apply_conf_change().
/// 4. Call advance().
///
/// In asynchronous mode (Config::async_storage_writes), the hard state, the snapshot and all entries are contained in
/// two messages, and `entries` and `committed_entries` are empty. A Ready has at most one MsgStorageAppend (to
/// kLocalAppendThread) and one MsgStorageApply (to kLocalApplyThread). These two come last in `messages`, in this
/// order. Handle the messages as follows:
///
/// - MsgStorageAppend: write term, vote and commit index (unless all are zero), then the snapshot, then the entries.
///   Sync if must_sync is set, and then deliver the responses in order. Handle these messages in the order in which
///   they were handed out.
/// - MsgStorageApply: apply the entries in order. Pass each conf change to apply_conf_change() *before* the response is
///   stepped, and then deliver the response. Handle these messages in the order in which they were handed out.
/// - Pass a response that is addressed to the node itself to RawNode::step_local(), and send any other to its peer.
/// - All other messages may leave at once, because they promise nothing about this disk. (A vote request is the exception. It is
///   among the responses if Config::vote_requests_wait_for_disk is set.)
///
/// A MsgStorageApply contains only entries that the storage of this node has already acknowledged as synced.
struct Ready {
  /// Present if it has changed.
  std::optional<SoftState> soft_state;
  /// Not empty if it has changed.
  HardState hard_state{};
  std::vector<ReadState> read_states{};
  std::vector<Entry> entries{};
  /// A snapshot from the leader, which must be installed before `entries` are written. Null if there is none.
  std::shared_ptr<const Snapshot> snapshot;
  std::vector<Entry> committed_entries{};
  std::vector<Message> messages{};
  /// Whether a sync is necessary: there are entries, or term or vote have changed. A new commit index alone needs none.
  bool must_sync = false;

  bool empty() const {
    return !soft_state && hard_state.empty() && read_states.empty() && entries.empty() && !snapshot &&
           committed_entries.empty() && messages.empty();
  }
};

}  // namespace etcdpp::raft
