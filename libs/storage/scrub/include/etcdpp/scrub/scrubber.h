#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/backend/database.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/scrub/bookmark.h>

namespace etcdpp::scrub {

enum class Part { kDatabase, kLog };

/// Verifies the database and the WAL of a running member in the background, bypassing the page cache, to find
/// corruption before a request or a restart does.
///
/// A pass begins one interval after the previous one ended. It sleeps after every `slice_bytes`. Corruption counts only
/// if a second read confirms it. Other errors, such as a lack of file descriptors, only delay the pass.
///
/// Threads: call run() in one low-priority thread, and stats() in any.
class Scrubber {
 public:
  struct Ports {
    /// Used to list directories and save progress. The verified files are read from the real file system.
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    std::string data_dir;
    std::string wal_dir;
    base::Duration interval;
    /// Returns the current database, which a snapshot or a defragmentation may replace.
    std::function<std::shared_ptr<const backend::Database>()> database;
    /// Returns how many of the newest WAL segments a restart would read. Only those are verified.
    std::function<std::size_t()> needed_segments;
    /// Returns whether the WAL's fsync is slow at the moment. The scrub then sleeps longer.
    std::function<bool()> log_is_slow;
    /// Sleeps for the given time. It must return false at once when the scrub should stop.
    std::function<bool(base::Duration)> rest;
    /// Reports corruption, which has already been logged, at most once per part and pass.
    std::function<void(Part, const base::Error&)> on_finding;
    std::uint64_t slice_bytes = 1U << 20;
    /// Called after each pass without a finding. It may be null.
    std::function<void()> on_clean_pass{};
  };
  struct Stats {
    /// The time since the last pass ended, even if that was before a restart.
    base::Duration age{};
    std::uint64_t passes = 0;
    std::uint64_t read_bytes = 0;
    std::uint64_t findings = 0;
    /// True from a finding until the end of a pass without one.
    bool damaged = false;
  };

  explicit Scrubber(Ports ports);

  /// Scrubs until Ports::rest returns false.
  void run();
  Stats stats() const;

  /// The names that earlier releases used.
  using Numbers = Stats;
  Stats numbers() const { return stats(); }

 private:
  base::Result<> await_next_pass();
  base::Result<> finish_pass();
  base::Result<> scrub_database();
  base::Result<> scrub_log();
  /// Verifies the next needed segment from the bookmark on. Returns the sequence number of the one after it, if any.
  base::Result<std::optional<std::uint64_t>> verify_next_segment();
  /// Repeats `read` if it shows damage. If it does so again, that is reported, and the result is an empty position.
  template <typename Read>
  auto confirmed(Part part, const Read& read) -> decltype(read());
  /// These return operation_canceled when the scrub should stop.
  base::Result<> throttle();
  base::Result<> sleep(base::Duration time);
  void save_bookmark();

  const Ports ports_;
  Bookmark bookmark_;
  base::Instant awake_since_{};
  std::uint64_t bytes_at_last_sleep_ = 0;
  std::uint64_t findings_before_pass_ = 0;

  std::atomic<std::int64_t> finished_milliseconds_;
  std::atomic<std::uint64_t> passes_{0};
  std::atomic<std::uint64_t> read_bytes_{0};
  std::atomic<std::uint64_t> findings_{0};
  std::atomic<bool> damaged_{false};
};

}  // namespace etcdpp::scrub
