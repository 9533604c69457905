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

/// Reads the database and the log of a running member from the device, and finds damage before a client or a start
/// does.
///
/// A pass begins one interval after the end of the last one. It reads a slice at a time, and rests after each. Damage
/// counts only if a second read confirms it. Other failures, such as a lack of descriptors, only delay the pass.
///
/// Threads: run() in one, which should have a low priority; numbers() in any.
class Scrubber {
 public:
  struct Ports {
    /// For directories and the bookmark. The files are read from the real file system.
    base::Env& env;
    const base::Clock& clock;
    base::Logger& logger;
    std::string data_dir;
    std::string wal_dir;
    base::Duration interval;
    /// The present database.
    std::function<std::shared_ptr<const backend::Database>()> database;
    /// The number of the newest segments that a start would read.
    std::function<std::size_t()> needed_segments;
    /// The scrub rests longer while this is true.
    std::function<bool()> log_is_slow;
    /// Waits. It returns false at once if the scrub is to end.
    std::function<bool(base::Duration)> rest;
    /// Called at most once for each part in a pass. The finding has been logged.
    std::function<void(Part, const base::Error&)> on_finding;
    std::uint64_t slice_bytes = 1U << 20;
    /// Called after each pass without a finding. It may be null.
    std::function<void()> on_clean_pass{};
  };
  struct Numbers {
    /// Since the end of the last pass, also across restarts.
    base::Duration age{};
    std::uint64_t passes = 0;
    std::uint64_t read_bytes = 0;
    std::uint64_t findings = 0;
    /// True from a finding until the end of a pass without one.
    bool damaged = false;
  };

  explicit Scrubber(Ports ports);

  /// Returns when Ports::rest says so.
  void run();
  Numbers numbers() const;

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
  /// These fail if the scrub is to end.
  base::Result<> rest_after_slice();
  base::Result<> rest(base::Duration time);
  void keep_bookmark();

  const Ports ports_;
  Bookmark bookmark_;
  base::Instant awake_since_{};
  std::uint64_t bytes_at_last_rest_ = 0;
  std::uint64_t findings_before_pass_ = 0;

  std::atomic<std::int64_t> finished_milliseconds_;
  std::atomic<std::uint64_t> passes_{0};
  std::atomic<std::uint64_t> read_bytes_{0};
  std::atomic<std::uint64_t> findings_{0};
  std::atomic<bool> damaged_{false};
};

}  // namespace etcdpp::scrub
