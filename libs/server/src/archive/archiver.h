#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <etcdpp/archive/maintenance.h>
#include <etcdpp/archive/shipper.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/peering/timelines.h>

#include "exports.h"

namespace etcdpp::server {

/// Runs the archive::Shipper and the archive::Maintenance of a member, each in a thread of its own with a low priority.
/// An error is logged and counted, and the work is tried again after a pause.
///
/// Threads: construct it before the member's threads run. start() and stop() by the owner, everything else in any.
class Archiver {
 public:
  /// What the flags and the environment name. Nothing is contacted for it.
  struct Target {
    static base::Result<Target> open(const config::Config& config, base::Env& env, const base::Clock& clock,
                                     base::Logger& logger);

    std::vector<packing::Recipient> recipients{};
    std::unique_ptr<objects::Store> for_shipper{};
    std::unique_ptr<objects::Store> for_maintenance{};
    /// From then on, the stores cancel their work.
    std::shared_ptr<std::atomic<base::Instant>> deadline{};
  };

  Archiver(Member& member, Timelines& timelines, base::Env& env, Target target);
  ~Archiver() { stop(); }
  Archiver(const Archiver&) = delete;
  Archiver& operator=(const Archiver&) = delete;

  void start();
  /// Gives the last writes a few seconds to reach the archive.
  void stop();

  /// Remembers what is applied now. A tick calls this once per second, so that no archive that hangs can hold it up.
  void note_moment();
  std::size_t segments_to_keep(std::size_t most) const { return shipper_.segments_to_keep(most); }
  /// The metrics show the last result, so that they do not wait for the disk.
  std::size_t unarchived_segments() { return waiting_segments_ = shipper_.unarchived_segments(); }
  void collect(Families& families) const;

 private:
  /// Calls `step`, which returns the time until its next call, until stop(). Returns whether the last call succeeded.
  bool repeat(const std::function<base::Result<base::Duration>()>& step);
  void run_shipper();
  void run_maintenance();
  base::Result<base::Duration> ship();
  /// Returns false after stop().
  bool rest(base::Duration time);

  /// Empty at the start, and for an instant when the term changes.
  std::optional<archive::Applied> present() const;
  base::Result<archive::Applied> caught_up(std::uint64_t wanted);
  base::Result<> pace();

  Member& member_;
  Timelines& timelines_;
  const Target target_;
  const archive::Writer writer_;
  const base::Duration interval_;
  ArchiveExports exports_;
  archive::Maintenance maintenance_;
  archive::Shipper shipper_;
  LogPace log_;
  std::atomic<std::uint64_t> failures_{0};
  std::atomic<std::size_t> waiting_segments_{0};
  /// mvcc::View::store of the last moment, and the first entry that this store was seen with.
  std::atomic<std::uint64_t> store_;
  std::atomic<std::uint64_t> store_began_at_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
  LowPriorityThreads threads_{"archive"};
};

}  // namespace etcdpp::server
