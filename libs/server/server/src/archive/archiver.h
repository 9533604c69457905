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
#include <etcdpp/archive/time_journal.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/peering/shadow/shadow.h>
#include <etcdpp/peering/timelines.h>

#include "exports.h"

namespace etcdpp::server {

/// Archives a member's WAL (--wal-archive). It runs archive::Shipper and archive::Maintenance in separate low-priority
/// threads. Errors are logged, counted and retried, and never stop the member.
///
/// Threads: construct it before the member's threads run. The owner calls start() and stop(); the rest is thread-safe.
class Archiver {
 public:
  /// The store and the encryption keys that the settings select. Opening it sends no request.
  struct Target {
    static base::Result<Target> open(const config::Config& config, base::Env& env, const base::Clock& clock,
                                     base::Logger& logger);

    std::vector<packing::Recipient> recipients{};
    std::unique_ptr<objects::Store> for_shipper{};
    std::unique_ptr<objects::Store> for_maintenance{};
    /// The stores cancel their requests after this time. stop() sets it.
    std::shared_ptr<std::atomic<base::Instant>> deadline{};
  };

  /// `shadow` is null without --shadow.
  Archiver(Member& member, Timelines& timelines, const Shadow* shadow, base::Env& env, Target target);
  ~Archiver() { stop(); }

  void start();
  /// Gives the last writes a few seconds to reach the archive.
  void stop();

  /// Records the applied index and the time. The member calls this once per second, even while an upload hangs.
  void note_moment();
  std::size_t segments_to_keep(std::size_t max_wals) const { return shipper_.segments_to_keep(max_wals); }
  /// Counts the WAL segments that wait for upload. The metrics use the last result, so a scrape needs no disk access.
  std::size_t unarchived_segments() { return waiting_segments_ = shipper_.unarchived_segments(); }
  void collect(Families& families) const;

 private:
  /// Calls `step`, which returns the time until its next call, until stop(). Returns whether the last call succeeded.
  bool repeat(const std::function<base::Result<base::Duration>()>& step);
  void run_shipper();
  void run_maintenance();
  /// The third thread never calls the store, so it can save times and log a warning while the other two hang.
  void run_journal();
  /// Waits for the next note_moment(). Returns false after stop().
  bool wait_for_tick();
  void record_moment();
  /// After a start, the member applies entries long after they were committed, so its clock must not date them. A
  /// member that finds no quorum still has to archive what it has, so this ends after a few seconds in any case.
  bool is_catching_up() const;
  base::Result<> save_times();
  /// For how long an upload or a listing has been overdue.
  base::Duration delay() const;
  base::Result<base::Duration> ship();
  /// A diverged member archives nothing, because its revisions may be wrong. A shadow is the only source of its
  /// archive, so it keeps uploading its WAL, whose entries are the leader's.
  bool is_suspended() const { return member_.state().diverged && !(shadow_ != nullptr && shadow_->difference()); }

  /// The applied state. It is empty during startup, and briefly when the term changes.
  std::optional<archive::Applied> applied_now() const;
  base::Result<archive::Applied> caught_up(std::uint64_t wanted);
  base::Result<> pace();

  Member& member_;
  Timelines& timelines_;
  const Shadow* const shadow_;
  const Target target_;
  const archive::Writer writer_;
  const base::Duration interval_;
  const base::Instant started_at_ = writer_.clock.now();
  ArchiveExports exports_;
  archive::Maintenance maintenance_;
  archive::Shipper shipper_;
  archive::TimeJournal journal_{writer_};
  LogPace log_;
  std::atomic<std::uint64_t> failures_{0};
  std::atomic<std::size_t> waiting_segments_{0};
  /// The identity of the current database, which a raft snapshot replaces, and its applied index when it was first
  /// seen.
  std::atomic<std::uint64_t> store_;
  std::atomic<std::uint64_t> store_began_at_;

  std::mutex mutex_;
  std::condition_variable tick_;
  bool ticked_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
  LowPriorityThreads threads_{"archive"};
};

}  // namespace etcdpp::server
