#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/log_rotation.h>

namespace etcdpp::config {

enum class LogFormat { kJson, kConsole };

/// The name of systemd's journal as a log output. It cannot be combined with other outputs.
inline constexpr std::string_view kJournalOutput = "systemd/journal";

class Journal;
class RotatingFile;

struct LogOptions {
  base::LogLevel level = base::LogLevel::kInfo;
  LogFormat format = LogFormat::kJson;
  /// "stderr" or "default", "stdout", paths of files, or "systemd/journal". Lines are appended to a file, which is
  /// created if it does not exist, also after a rename. A line that the journal does not accept goes to standard
  /// error.
  std::vector<std::string> outputs{"default"};
  /// The socket of the journal. Tests use their own.
  std::string journal_socket = "/run/systemd/journal/socket";
  /// Whether to limit repeated lines as zap does: of the lines with the same level and message, the first 100 in each
  /// second are written, and then every 100th.
  bool sampling = true;
  /// The time in microseconds since 1970, for the field ts. If it is empty, the clock's milliseconds are used.
  std::function<std::int64_t()> wall_microseconds;
  /// If it is set, the output that is a file is rotated. There may be only one.
  std::optional<LogRotation> rotation{};
};

/// Parses the values of the flags. `level` is "debug" to "fatal" in upper or lower case, and `format` is "json" or
/// "console". Empty arguments mean "info", "json" and the output "default". Any other level or format is an error,
/// whose context is etcd's message.
base::Result<LogOptions> log_options(std::string_view level, std::string_view format,
                                     const std::vector<std::string>& outputs);

/// The log of the daemon, in the format of zap as etcd configures it. Each line is a JSON object, or a console line,
/// with level, ts (UTC, in microseconds), logger, caller ("room/file.cc:line"), msg, and then the fields.
///
/// Threads: any. Each line is one write(2) to each output under a mutex, so lines are never mixed. Unlike etcd's, the
/// lines have no stack trace. A failed write is ignored: logging never stops the server.
class ZapLogger final : public base::Logger {
 public:
  /// Opens the outputs. `clock` must outlive the logger. It provides the time for the sampling, and for ts unless the
  /// options have wall_microseconds.
  static base::Result<std::unique_ptr<ZapLogger>> open(const LogOptions& options, const base::Clock& clock)
      ETCDPP_NO_LOCK_CHECK;  // nobody else has the logger yet
  /// Writes into `sink` instead of the outputs (tests).
  ZapLogger(const LogOptions& options, const base::Clock& clock, std::string& sink);
  ~ZapLogger() override;
  ZapLogger(const ZapLogger&) = delete;
  ZapLogger& operator=(const ZapLogger&) = delete;

  bool enabled(base::LogLevel level) const override { return level >= level_.load(std::memory_order_relaxed); }
  void set_level(base::LogLevel level) { level_.store(level, std::memory_order_relaxed); }
  void write(base::LogLevel level, std::string_view component, std::string_view message,
             std::initializer_list<base::LogField> fields, std::source_location where) override {
    write_fields(level, component, message, std::span(fields.begin(), fields.size()), where);
  }
  void write_fields(base::LogLevel level, std::string_view component, std::string_view message,
                    std::span<const base::LogField> fields,
                    std::source_location where = std::source_location::current());

 private:
  struct Output {
    int descriptor;
    std::string path{};  ///< empty for the standard files, which are not owned
  };
  struct Counter {
    std::atomic<std::int64_t> second{-1};
    std::atomic<std::uint64_t> count{0};
  };

  ZapLogger(const LogOptions& options, const base::Clock& clock);
  bool sampled_out(base::LogLevel level, std::string_view message, std::int64_t wall_milliseconds);

  std::atomic<base::LogLevel> level_;
  const LogFormat format_;
  const bool sampling_;
  const std::function<std::int64_t()> wall_microseconds_;
  const base::Clock& clock_;
  std::unique_ptr<std::array<Counter, 4096>> counters_;  // by hash of level and message, as zap
  std::mutex mutex_;
  std::vector<Output> outputs_ ETCDPP_GUARDED_BY(mutex_);
  std::unique_ptr<Journal> journal_ ETCDPP_GUARDED_BY(mutex_);
  std::unique_ptr<RotatingFile> rotating_ ETCDPP_GUARDED_BY(mutex_);
  std::string* sink_ ETCDPP_GUARDED_BY(mutex_) = nullptr;
};

/// Adds a name ("raft") to the field `logger` of each line, and passes the line on to another logger, which must
/// outlive it.
class NamedLogger final : public base::Logger {
 public:
  NamedLogger(base::Logger& to, std::string name) : to_(to), name_(std::move(name)) {}
  bool enabled(base::LogLevel level) const override { return to_.enabled(level); }
  void write(base::LogLevel level, std::string_view component, std::string_view message,
             std::initializer_list<base::LogField> fields, std::source_location where) override {
    to_.write(level, component.empty() ? std::string_view(name_) : component, message, fields, where);
  }

 private:
  base::Logger& to_;
  const std::string name_;
};

}  // namespace etcdpp::config
