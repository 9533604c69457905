#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/member/snapshot/outgoing_snapshot.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/transport/transport.h>

namespace etcdpp::server {

/// Sends databases to members that are too far behind the log.
///
/// Each transfer has its own thread with a low priority, which reads, arranges and sends the rows of one read transaction. The other member
/// gets them in the best form that it takes (transport::DatabaseForm). It reads
/// more slowly while the log's fdatasync takes long. So neither heartbeats nor clients wait for it.
///
/// Threads: begin() from any thread; stop() from the owner. Limit: raft has at most one transfer for each other member.
class SnapshotTransfers {
 public:
  /// It runs in the thread of a transfer that has failed because the database is corrupt or unreadable.
  using OnBadRead = std::function<void(raft::NodeId to, const base::Error&)>;

  SnapshotTransfers(const Basics& basics, const Storage& storage, transport::Transport& transport, OnBadRead on_bad_read)
      : basics_(basics), storage_(storage), transport_(transport), on_bad_read_(std::move(on_bad_read)) {}
  ~SnapshotTransfers() { stop(); }

  /// `message` is the MsgSnap that raft has created. Returns false if no thread could be started; otherwise the transport tells the
  /// outcome (transport::LocalMember::snapshot_sent).
  bool begin(raft::Message message, OutgoingSnapshot snapshot);
  /// Breaks off all transfers.
  void stop();

 private:
  void run(raft::Message message, OutgoingSnapshot snapshot);

  const Basics basics_;
  const Storage storage_;
  transport::Transport& transport_;
  const OnBadRead on_bad_read_;
  std::atomic<bool> stopping_{false};
  LowPriorityThreads threads_{"transfer"};
};

}  // namespace etcdpp::server
