#pragma once

#include <atomic>
#include <functional>
#include <stop_token>
#include <thread>
#include <vector>

#include "archive/archiver.h"
#include "core.h"
#include "free_memory.h"
#include "services.h"

namespace etcdpp::server {

/// Starts and stops the threads of the server (see docs/THREADS.md), and gives them their periodic work.
class Threads {
 public:
  /// `core_io` has one loop, with Core::kSpareThreads. `archiver` is null without --wal-archive. The thread `reader` runs
  /// `renew_certificates` twice a minute.
  Threads(Member& member, net::IoThreads& io, net::IoThreads& core_io, Services& services, ReaderPool& readers, Archiver* archiver,
          std::function<void()> renew_certificates);
  ~Threads();

  void start();
  /// Ends all loops, after everything that was applied is committed. It can be called again.
  void stop();

  Core& core() { return core_; }

 private:
  /// Runs after each tick.
  void do_chores(base::Instant now);
  void purge();
  /// After a peak, each thread that answers requests returns its free memory to the system.
  void release_memory();

  Member& member_;
  net::IoThreads& io_;
  net::IoThreads& core_io_;
  Services& services_;
  ReaderPool& readers_;
  Archiver* const archiver_;
  const std::function<void()> renew_certificates_;
  Core core_;
  std::atomic<bool> stopping_{false};
  std::stop_source prealloc_stop_;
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
