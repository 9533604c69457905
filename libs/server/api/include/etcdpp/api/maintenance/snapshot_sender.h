#pragma once

#include <memory>
#include <mutex>
#include <unordered_map>

#include <etcdpp/api/maintenance/snapshot_places.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/net/grpc_call.h>

namespace etcdpp::server {

/// Implements Maintenance.Snapshot. It sends the database as etcd's bbolt file, in blobs of 32 KiB, followed by its
/// SHA-256.
///
/// Each stream has its own thread with a low priority, which reads, arranges and hashes the rows, and waits while the
/// client is behind. At most 384 KiB are on their way. It reads more slowly while the log's fdatasync takes long. The
/// data comes from a single read transaction. This begins right after a commit of everything that was applied when the
/// stream got its place.
///
/// SnapshotPlaces decides how many streams there are, and how long a client may take. Each stream asks it by a timer,
/// so the limits also apply to a client that does nothing. The client then gets a status. Threads: start() in the
/// call's thread. stop() when nobody calls start() any more, while the I/O threads still run.
class SnapshotSender {
 public:
  SnapshotSender(const Basics& basics, const Storage& storage) : basics_(basics), storage_(storage) {}
  SnapshotSender(const SnapshotSender&) = delete;
  SnapshotSender& operator=(const SnapshotSender&) = delete;
  ~SnapshotSender() { stop(); }

  void start(net::CallRef call);
  void stop();

 private:
  class Stream;
  using StreamPtr = std::shared_ptr<Stream>;

  /// Begins and ends streams as SnapshotPlaces decides.
  void settle(base::Instant now);
  void note_taking(SnapshotPlaces::Id id, base::Instant now);
  void forget(SnapshotPlaces::Id id);
  /// The stream has a place. Its thread begins after the next commit.
  void begin(const StreamPtr& stream);
  void start_thread(const StreamPtr& stream, base::Result<std::unique_ptr<exchange::Export>> exported);
  void run(const StreamPtr& stream, base::Result<std::unique_ptr<exchange::Export>> exported);
  base::Result<> send(const StreamPtr& stream, exchange::Export& source);

  const Basics basics_;
  const Storage storage_;
  std::mutex mutex_;
  SnapshotPlaces places_ ETCDPP_GUARDED_BY(mutex_);
  std::unordered_map<SnapshotPlaces::Id, StreamPtr> streams_ ETCDPP_GUARDED_BY(mutex_);
  SnapshotPlaces::Id next_id_ ETCDPP_GUARDED_BY(mutex_) = 1;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
  LowPriorityThreads threads_{"snapshot"};
};

}  // namespace etcdpp::server
