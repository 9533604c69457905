#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/state/metrics/member_metrics.h>
#include <etcdpp/wal/archive.h>

#include "archive_file.h"
#include "chapter.h"

namespace etcdpp::server {

/// Copies the log of a member into the directory of --wal-archive, with the moments and with databases from which a restore begins
/// (docs/formats/archive.md, docs/operations/go-back.md).
///
/// A segment is copied when the log has continued in the next one, which makes it complete. A database is written as soon as the log
/// alone does not lead to the present state: when the archive begins for a member that was restored or has purged its log, and when the
/// member has got a snapshot. Another one is written when the log since the last one is larger than kLogPerDatabase and than that
/// database, so that a restore never applies much more than that.
///
/// Nobody waits for the archive. An error is logged and counted, and everything is tried again after a pause. Meanwhile, the
/// segments remain in the log, up to a limit (segments_to_keep()). If one is deleted before it was copied, the next one begins a new
/// chapter, with a database.
///
/// Threads: step() in the thread `archive`; everything else in any.
class LogArchive {
 public:
  struct Ports {
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    MemberMetrics& metrics;
    std::string archive;        ///< the value of --wal-archive
    std::string log_directory;
    wal::Metadata owner;
    std::function<std::uint64_t()> applied_index;
    /// Begins an export of everything that is applied. It may wait.
    std::function<base::Result<std::unique_ptr<exchange::Export>>()> export_database;
    ArchivePace pace;
    std::uint64_t log_per_database = kLogPerDatabase;
    /// The index and the revision of the database with which the member has started.
    wal::Moment opened{};
  };
  static constexpr std::uint64_t kLogPerDatabase = 512u << 20;
  explicit LogArchive(Ports ports) : ports_(std::move(ports)) {}

  /// Remembers what the member has applied at this time, if that has changed. step() writes it. While the archive cannot be written,
  /// the moments of about a day stay in memory, and then every second one of them.
  void note(const wal::Moment& moment);
  /// The member has got a snapshot, so the archive may need a database. Call it in the thread of step().
  void note_snapshot() { database_in_doubt_ = true; }
  /// Does what is due: call it once per second.
  void step();

  /// The number of segments that a purge must leave, although `most` are enough for the log. Segments that are not copied yet stay,
  /// up to kMostWaiting more, and none if the disk of the log has less than kLeastFree left. 0 means all.
  std::size_t segments_to_keep(std::size_t most) const;
  /// The number of complete segments that are not copied yet.
  std::size_t unarchived_segments() const;
  static constexpr std::size_t kMostWaiting = 16;
  static constexpr std::uint64_t kLeastFree = 1u << 30;

 private:
  base::Result<> work();
  base::Result<> write_moments();
  base::Result<> copy_segment(const wal::SegmentId& id);
  /// Writes a database if the log that is not copied yet cannot be applied to what the chapter has.
  base::Result<> write_database_if_needed();
  /// The new database has applied at least `least`.
  base::Result<> write_database(std::uint64_t least);
  base::Result<> begin_chapter();
  void failed(const base::Error& why);

  const Ports ports_;

  std::mutex mutex_;
  std::deque<wal::Moment> moments_ ETCDPP_GUARDED_BY(mutex_);
  std::uint64_t noted_index_ ETCDPP_GUARDED_BY(mutex_) = 0;

  /// The sequence number after the newest segment that was copied.
  std::atomic<std::uint64_t> next_sequence_{0};

  // Only step() uses these.
  std::unique_ptr<Chapter> chapter_;
  bool has_begun_ = false;
  bool database_in_doubt_ = false;
  /// The segments before this sequence number have been read for `log_needs_`, the highest SegmentFacts::needed_database.
  std::uint64_t read_before_ = 0;
  std::uint64_t log_needs_ = 0;
  base::Duration pause_{};
  base::Instant next_try_{};
  base::Instant tell_again_{};
};

}  // namespace etcdpp::server
