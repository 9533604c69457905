#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include <etcdpp/archive/retention.h>
#include <etcdpp/archive/upload.h>
#include <etcdpp/base/random.h>

namespace etcdpp::archive {

/// Deletes the objects that an archive no longer needs.
///
/// A failed deletion does not harm the backup, so it has its own counter and warning. It is retried indefinitely, with
/// growing pauses. After a failure, some objects are skipped until the next pass. So a locked bucket gets few requests,
/// and a locked object does not block the others.
///
/// Threads: any thread may call failures(). One thread calls the other functions.
class Cleanup {
 public:
  /// Beyond this, the newest objects are dropped from the queue. A later expire() finds them again.
  static constexpr std::size_t kMaxQueued = 10'000;

  Cleanup(const Writer& writer, objects::Store& store, base::Duration max_pause)
      : writer_(writer), store_(store), max_pause_(max_pause), random_(writer.id) {}

  /// Queues the objects that plan_expiry() selects, in place of those that earlier calls queued. It may list the
  /// folder.
  void expire(const Listing& listing, std::uint64_t cutoff);
  /// Queues a WAL chunk whose entries are now also in a larger chunk.
  void add_merged(const std::string& path) { enqueue(path, Reason::kMerged); }
  bool is_full() const { return queue_.size() >= kMaxQueued; }
  /// Cancels all queued deletions.
  void clear();

  /// Deletes queued objects for a few seconds, unless it is pausing after a failure.
  void step();
  std::uint64_t failures() const { return failures_; }

 private:
  enum class Reason { kExpired, kMerged };

  void enqueue(const std::string& path, Reason reason);
  void finish_pass();
  void report(const base::Error& error);

  const Writer& writer_;
  objects::Store& store_;
  const base::Duration max_pause_;
  base::Random random_;
  std::atomic<std::uint64_t> failures_{0};

  /// The paths to delete. The oldest object sorts first.
  std::map<std::string, Reason> queue_;
  /// The plan whose objects are queued. It is cleared when listing the folder again could find more of them.
  Expiry queued_plan_;

  /// The state of one pass over the queue, which can take several calls of step().
  struct Pass {
    std::string next_path{};
    /// It doubles with each consecutive failure.
    std::uint64_t max_skip = 1;
    std::uint64_t expired = 0;
    bool failed = false;
  };
  Pass pass_;
  base::Duration pause_{};
  base::Instant next_pass_{};
  base::Instant next_warning_{};
};

}  // namespace etcdpp::archive
