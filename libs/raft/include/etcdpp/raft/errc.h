#pragma once

#include <system_error>

namespace etcdpp::raft {

/// Why raft or its storage refused something. The texts are those of etcd-raft.
enum class Errc {
  /// There is no leader, a transfer of leadership is in progress, or too much is uncommitted. Propose again later.
  kProposalDropped = 1,
  kStepLocalMessage,                ///< A peer sent a message that only the node itself may send. Ignore it.
  kStepPeerNotFound,                ///< A node that is not a member sent an answer. Ignore it.
  kStopped,                         ///< The node has been stopped, and did nothing.
  kCompacted,                       ///< The index is before the beginning of the log. Use the snapshot.
  kUnavailable,                     ///< The index is after the end of the log.
  kSnapshotOutOfDate,               ///< The storage has a newer snapshot.
  kSnapshotTemporarilyUnavailable,  ///< There is no snapshot yet. Raft asks again later.
  kBadConfig,                       ///< The context names the field.
  kBadConfChange,                   ///< The data is not a conf change, or the configuration does not allow it.
  kBadConfState,                    ///< A snapshot contains an impossible configuration.
  kBootstrapNonEmpty,               ///< bootstrap() was called on a node that already has a log.
  kBootstrapWithoutPeers,
  kMalformedMessage,  ///< The message has a combination of fields that no correct peer sends. It changed nothing.
  kLostEntries,       ///< This log has lost entries that it had acknowledged to the leader. The node must stop for ever.
  kInboxFull,         ///< The inbox of the Node is full. Stop reading from the source that fills it.
  kProposalExpired,   ///< The proposal waited for a leader until its deadline.
};

const std::error_category& error_category();
std::error_code make_error_code(Errc code);

}  // namespace etcdpp::raft

template <>
struct std::is_error_code_enum<etcdpp::raft::Errc> : std::true_type {};
