#pragma once

#include <atomic>
#include <functional>
#include <stop_token>
#include <thread>
#include <vector>

#include <etcdpp/api/watch/watch_service.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/net/io_thread.h>

#include "archive/archiver.h"
#include "core.h"
#include "diagnostics/diagnostics.h"
#include "free_memory.h"
#include "root_reset/root_request_watch.h"

namespace etcdpp::server {

/// Starts and stops the threads of the server (see docs/THREADS.md), and gives them their periodic work.
class Threads {
 public:
  /// `core_io` has one loop, with Core::kSpareThreads. `archiver` is null without --wal-archive. The thread `reader` runs
  /// `renew_certificates` twice a minute.
  Threads(Member& member, net::IoThreads& io, net::IoThreads& core_io, WatchService& watch, ReaderPool& readers, Diagnostics& diagnostics,
          Archiver* archiver, std::function<void()> renew_certificates);
  ~Threads();

  void start();
  /// Ends all loops, after everything that was applied is committed. It can be called again.
  void stop();

  Core& core() { return core_; }
  RootRequestWatch& root_requests() { return root_requests_; }

 private:
  /// Runs after each tick.
  void do_chores(base::Instant now);
  void purge();
  /// After a peak, each thread that answers requests returns its free memory to the system.
  void release_memory();

  Member& member_;
  net::IoThreads& io_;
  net::IoThreads& core_io_;
  WatchService& watch_;
  ReaderPool& readers_;
  Diagnostics& diagnostics_;
  Archiver* const archiver_;
  const std::function<void()> renew_certificates_;
  Core core_;
  std::atomic<bool> stopping_{false};
  std::stop_source prealloc_stop_;
  RootRequestWatch root_requests_{member_.config().effective_data_dir()};
  std::vector<std::thread> threads_;

  // Only do_chores() uses these.
  base::Instant next_purge_;
  base::Instant next_memory_look_;
  base::Instant next_moment_{};
  base::Instant next_sample_{};
  MemoryGauge memory_;
  PeakWatch peak_;
};

}  // namespace etcdpp::server
