#pragma once

#include <functional>
#include <memory>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/transport/database_form.h>

namespace etcdpp::transport {

/// Receives the database that another member sends after a MsgSnap.
///
/// Threads: the transport's thread `snapshot` calls these functions, and they may wait for the disk. If the object is
/// destroyed before finish(), the transfer was interrupted: drop the data that has arrived.
class IncomingSnapshot {
 public:
  virtual ~IncomingSnapshot() = default;
  virtual base::Result<> write(base::BytesView bytes) = 0;
  /// The database is complete. Run `done` once, in any thread, when raft has been offered the snapshot. The sender keeps its log
  /// until then. If the member stops first, destroy `done` without running it.
  virtual void finish(std::move_only_function<void(base::Result<>)> done) = 0;
};

/// The member that a transport works for, as the transport sees it. The server implements it.
///
/// Threads: all functions run in the I/O thread of the transport, except begin_snapshot(). They must return soon, and may call the
/// transport.
class LocalMember {
 public:
  virtual ~LocalMember() = default;

  /// A message of raft for this member. The sender is not a removed member, but may still be hostile. An error means that the
  /// message was dropped.
  virtual base::Result<> receive(raft::Message message) = 0;
  /// All messages and reports of this turn of the I/O thread have been delivered. Run raft now.
  virtual void end_of_batch() = 0;

  /// Whether this id once belonged to a member of the cluster, and never will again.
  virtual bool is_removed(raft::NodeId id) const = 0;
  /// Messages to the peer `id` were lost. Tell raft, which then sends one message at a time until the peer answers.
  virtual void peer_unreachable(raft::NodeId id) = 0;
  /// The process of another member has ended: see EndEvidence. If that member was the leader, elect another one now.
  virtual void process_ended(raft::NodeId id) = 0;
  /// Another member says that this one was removed from the cluster, so this one must stop. The call may come several times.
  virtual void removed_from_cluster() = 0;
  /// Tells whether the other member has taken the whole snapshot. Called once for each Transport::send_snapshot().
  virtual void snapshot_sent(raft::NodeId to, raft::Index index, bool taken) = 0;

  /// A MsgSnap has arrived, and its database follows in this form. Threads: the thread `snapshot` of the transport; one at a time.
  virtual base::Result<std::unique_ptr<IncomingSnapshot>> begin_snapshot(raft::Message message, DatabaseForm form) = 0;

  /// No byte of this MsgProp has left the member, and none will, because its recipient cannot be reached or a queue is full. So its
  /// entries may be proposed again. A proposal that may have left is never handed back.
  virtual void proposal_not_sent(const raft::Message& /*message*/) {}
};

}  // namespace etcdpp::transport
