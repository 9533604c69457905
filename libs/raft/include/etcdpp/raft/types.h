#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>

/// The structs of the consensus library, with the names, meanings and enum numbers of raftpb.
///
/// Everything that talks to a RawNode uses them. The codec of the room `proto` converts them to and from the wire
/// format.
/// Ownership: they are values. The payload of an entry and a snapshot are shared and immutable, so copying an Entry or
/// a Message never copies payload bytes. Zero means "not set", like an absent field in the wire format.
namespace etcdpp::raft {

using NodeId = std::uint64_t;
using Term = std::uint64_t;
using Index = std::uint64_t;

/// Means "no node" in a field that names a leader, a vote or the target of a transfer.
inline constexpr NodeId kNone = 0;
/// The addresses of a node's own storage threads in asynchronous mode. No member has these ids, and no message with
/// such an address leaves the node.
inline constexpr NodeId kLocalAppendThread = std::numeric_limits<NodeId>::max();
inline constexpr NodeId kLocalApplyThread = std::numeric_limits<NodeId>::max() - 1;
constexpr bool is_local_target(NodeId id) { return id == kLocalAppendThread || id == kLocalApplyThread; }

/// Stands for no limit, in sizes and counts.
inline constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

enum class EntryType : std::int32_t { kNormal = 0, kConfChange = 1, kConfChangeV2 = 2 };

/// One entry of the replicated log. The data of a normal entry belongs to the application. The data of the other two
/// types is an encoded ConfChange or ConfChangeV2 (conf_change_codec.h). The first entry of a new leader is normal and
/// empty.
struct Entry {
  EntryType type = EntryType::kNormal;
  Term term = 0;
  Index index = 0;
  base::SharedBytes data{};

  friend bool operator==(const Entry&, const Entry&) = default;
};

/// The state that must be on disk before any message that depends on it is sent. In a Ready, a HardState whose fields
/// are all zero means that nothing has changed.
struct HardState {
  Term term = 0;
  NodeId vote = kNone;
  Index commit = 0;

  bool empty() const { return term == 0 && vote == kNone && commit == 0; }
  friend bool operator==(const HardState&, const HardState&) = default;
};

/// The voters and learners. During a joint configuration, it also contains the outgoing half. Raft returns the lists
/// sorted.
struct ConfState {
  std::vector<NodeId> voters{};
  std::vector<NodeId> learners{};
  std::vector<NodeId> voters_outgoing{};
  std::vector<NodeId> learners_next{};
  bool auto_leave = false;

  friend bool operator==(const ConfState&, const ConfState&) = default;
};

struct SnapshotMetadata {
  ConfState conf_state{};
  Index index = 0;
  Term term = 0;

  friend bool operator==(const SnapshotMetadata&, const SnapshotMetadata&) = default;
};

/// A state of the application that replaces the log up to metadata.index. Index 0 means that there is no snapshot.
struct Snapshot {
  base::SharedBytes data{};
  SnapshotMetadata metadata{};

  bool empty() const { return metadata.index == 0; }
  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

enum class ConfChangeType : std::int32_t { kAddNode = 0, kRemoveNode = 1, kUpdateNode = 2, kAddLearnerNode = 3 };

enum class ConfChangeTransition : std::int32_t {
  /// One change takes effect at once; several go through a joint configuration, which is left automatically.
  kAuto = 0,
  kJointImplicit = 1,  ///< Through a joint configuration, which is left automatically.
  kJointExplicit = 2,  ///< Through a joint configuration, which an empty ConfChangeV2 leaves.
};

/// The change of one member. The logs of etcd contain only this form.
struct ConfChange {
  std::uint64_t id = 0;
  ConfChangeType type = ConfChangeType::kAddNode;
  NodeId node_id = kNone;
  base::Bytes context{};

  friend bool operator==(const ConfChange&, const ConfChange&) = default;
};

/// One step of a ConfChangeV2. A step with node id 0 changes nothing; an application uses this to refuse a committed change.
struct ConfChangeSingle {
  ConfChangeType type = ConfChangeType::kAddNode;
  NodeId node_id = kNone;

  friend bool operator==(const ConfChangeSingle&, const ConfChangeSingle&) = default;
};

/// Several changes, through a joint configuration if necessary. Without changes, it leaves the joint configuration.
struct ConfChangeV2 {
  ConfChangeTransition transition = ConfChangeTransition::kAuto;
  std::vector<ConfChangeSingle> changes{};
  base::Bytes context{};

  ConfChangeV2() = default;
  explicit ConfChangeV2(ConfChangeTransition how, std::vector<ConfChangeSingle> what = {}, base::Bytes why = {})
      : transition(how), changes(std::move(what)), context(std::move(why)) {}
  /// Converts a ConfChange (version 1) to the equivalent ConfChangeV2.
  explicit ConfChangeV2(const ConfChange& v1) : changes{{v1.type, v1.node_id}}, context(v1.context) {}

  friend bool operator==(const ConfChangeV2&, const ConfChangeV2&) = default;
};

enum class MessageType : std::int32_t {
  kHup = 0,
  kBeat = 1,
  kProp = 2,
  kApp = 3,
  kAppResp = 4,
  kVote = 5,
  kVoteResp = 6,
  kSnap = 7,
  kHeartbeat = 8,
  kHeartbeatResp = 9,
  kUnreachable = 10,
  kSnapStatus = 11,
  kCheckQuorum = 12,
  kTransferLeader = 13,
  kTimeoutNow = 14,
  kReadIndex = 15,
  kReadIndexResp = 16,
  kPreVote = 17,
  kPreVoteResp = 18,
  kStorageAppend = 19,
  kStorageAppendResp = 20,
  kStorageApply = 21,
  kStorageApplyResp = 22,
  kForgetLeader = 23,
};
inline constexpr std::int32_t kLastMessageType = 23;

/// A message from one node to another, or to the storage of the same node. Its type decides which fields have a
/// meaning; the others are zero. libs/raft/README.md has a table of all types.
struct Message {
  MessageType type = MessageType::kHup;
  NodeId to = kNone;
  NodeId from = kNone;
  Term term = 0;
  Term log_term = 0;
  Index index = 0;
  std::vector<Entry> entries{};
  Index commit = 0;
  NodeId vote = kNone;
  std::shared_ptr<const Snapshot> snapshot{};  ///< Only in kSnap, kStorageAppend and kStorageAppendResp.
  bool reject = false;
  Index reject_hint = 0;
  base::Bytes context{};
  std::vector<Message> responses{};  ///< In storage messages: deliver these when the work is done.
};

/// Whether only the node itself may send messages of this type. They are refused from a peer.
bool is_local_message(MessageType type);
/// Whether this type is an answer. Answers are refused from a node that is not a member.
bool is_response_message(MessageType type);

/// The names of raftpb: "EntryNormal", "ConfChangeAddNode", "ConfChangeTransitionAuto", "MsgApp". A number without a
/// name becomes "?" and the number.
std::string to_string(EntryType type);
std::string to_string(ConfChangeType type);
std::string to_string(ConfChangeTransition transition);
std::string to_string(MessageType type);

}  // namespace etcdpp::raft
