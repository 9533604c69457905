#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/mailbox.h>
#include <etcdpp/base/result.h>

namespace etcdpp::audit {

class LogFile;

/// Appends lines to a file or a named pipe, in a thread of its own. Whoever adds a line never waits.
///
/// Limit: a line is dropped if kQueueBytes of others wait, or if the file refuses it (a full disk, a pipe without a
/// reader). Dropped lines are counted, and the next line that can be written says how many they were.
/// Rotation: if the path leads to another file or to none, the next line goes to the file that has the path then.
/// Until that one can be opened, lines go to the renamed file. A truncated file continues at its new end.
/// Durability: lines are not synced. Threads: any.
class Log {
 public:
  static constexpr std::size_t kQueueBytes = 4 << 20;

  /// Creates the file, readable only by its owner, unless it exists. It fails if the file cannot be opened; a named
  /// pipe without a reader is no error. `clock` and `logger` must outlive the Log.
  static base::Result<std::unique_ptr<Log>> open(const std::string& path, const base::Clock& clock,
                                                 base::Logger& logger);
  ~Log();
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  /// `line` ends with its line feed.
  void add(std::string line);
  /// Writes the waiting lines, but does not wait for the reader of a pipe for long. Later lines are dropped. Only the
  /// owner calls it.
  void close();

  std::uint64_t written() const { return written_.load(); }
  std::uint64_t dropped() const { return dropped_.load(); }

 private:
  Log(std::unique_ptr<LogFile> file, const base::Clock& clock, base::Logger& logger);
  void run();
  /// Succeeds if there is a file for the next lines.
  base::Result<> open_file();
  void write(const std::vector<std::string>& lines);
  /// Removes from `rest` what the file has taken.
  base::Result<> append(std::string_view& rest);

  const std::unique_ptr<LogFile> file_;
  const base::Clock& clock_;
  base::Logger& logger_;
  base::Mailbox<std::string> queue_{kQueueBytes};
  std::atomic<std::uint64_t> written_{0};
  std::atomic<std::uint64_t> dropped_{0};
  // These belong to the thread.
  std::uint64_t told_ = 0;  // dropped lines that the file mentions
  bool failing_ = false;
  bool renamed_ = false;  // the open file no longer has the path
  int waits_at_end_ = 0;
  std::thread thread_;
};

}  // namespace etcdpp::audit
