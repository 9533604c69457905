#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>

#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/member/ports/storage.h>

#include "log_archive.h"

namespace etcdpp::server {

/// Runs the LogArchive of a member in a thread of its own, with a low priority. It pauses while the log is slow.
///
/// A database in the archive serves only the moments after it. So the export begins when the member opens or has replaced its database,
/// before the archive has found out whether it needs one.
///
/// Threads: construct it before the member's threads run. start() and stop() by the owner, everything else in any. stop() waits for the present write of at most 1 MiB.
class Archiver {
 public:
  Archiver(const Basics& basics, const Cluster& cluster, const Storage& storage, base::Env& env);
  ~Archiver() { stop(); }
  Archiver(const Archiver&) = delete;
  Archiver& operator=(const Archiver&) = delete;

  void start();
  void stop();

  /// Remembers what is applied now. A tick calls this once per second, so that no archive that hangs can hold it up.
  void note_moment();
  /// See LogArchive.
  std::size_t segments_to_keep(std::size_t most) const { return archive_.segments_to_keep(most); }
  std::size_t unarchived_segments() const { return archive_.unarchived_segments(); }

 private:
  /// An export, when it has begun. If the member stops, it may never do so.
  struct PendingExport {
    std::mutex mutex;
    std::optional<base::Result<std::unique_ptr<exchange::Export>>> exported ETCDPP_GUARDED_BY(mutex);
  };
  std::shared_ptr<PendingExport> begin_export() const;
  void step();
  /// Returns false after stop().
  bool sleep(base::Duration duration);
  base::Result<> pace();
  base::Result<std::unique_ptr<exchange::Export>> export_database();

  const Basics basics_;
  const Storage storage_;
  LogPace log_;
  LogArchive archive_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
  /// mvcc::View::store of the last moment.
  std::uint64_t store_ ETCDPP_GUARDED_BY(mutex_) = 0;
  bool replaced_ ETCDPP_GUARDED_BY(mutex_) = false;
  /// The export for the next step, and when it is given up: the database grows while it lasts.
  std::shared_ptr<PendingExport> early_ ETCDPP_GUARDED_BY(mutex_);
  base::Instant early_until_ ETCDPP_GUARDED_BY(mutex_){};
  /// The export for the present step.
  std::shared_ptr<PendingExport> taken_;
  LowPriorityThreads threads_{"archive"};
};

}  // namespace etcdpp::server
