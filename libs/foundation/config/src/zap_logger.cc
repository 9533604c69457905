#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/text.h>
#include <etcdpp/config/zap_logger.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cmath>
#include <functional>

#include <fcntl.h>
#include <unistd.h>

#include <etcdpp/base/json_string.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/config/errc.h>
#include <etcdpp/config/write_advice.h>

#include "journal.h"
#include "renamed_file.h"
#include "rotating_file.h"

namespace etcdpp::config {

namespace {

using base::LogField;
using base::LogLevel;

constexpr std::uint64_t kSampleFirst = 100, kSampleThereafter = 100;

std::string_view level_name(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug: return "debug";
    case LogLevel::kInfo: return "info";
    case LogLevel::kWarn: return "warn";
    case LogLevel::kError: return "error";
    case LogLevel::kPanic: return "panic";
    case LogLevel::kFatal: return "fatal";
  }
  return "info";
}

void append_json_string(std::string& out, std::string_view text) {
  // Any field may hold a URL with a password, such as a member's URL that was stored by etcd.
  base::append_json_string(base::without_url_passwords(text), {.named = "\n\r\t", .html = false, .del = true}, out);
}

template <typename Number>
void append_number(std::string& out, Number n) {
  char digits[32];
  const auto [end, code] = std::to_chars(digits, digits + sizeof digits, n);
  out.append(digits, end);
}

void append_json_value(std::string& out, const LogField::Value& value, std::string_view comma) {
  if (const auto* text = std::get_if<std::string>(&value)) return append_json_string(out, *text);
  if (const auto* number = std::get_if<std::int64_t>(&value)) return append_number(out, *number);
  if (const auto* count = std::get_if<std::uint64_t>(&value)) return append_number(out, *count);
  if (const auto* flag = std::get_if<bool>(&value)) {
    out += *flag ? "true" : "false";
    return;
  }
  if (const auto* real = std::get_if<double>(&value)) {
    if (std::isfinite(*real)) append_number(out, *real);
    else append_json_string(out, std::isnan(*real) ? "NaN" : *real > 0 ? "+Inf" : "-Inf");
    return;
  }
  out += '[';
  bool first = true;
  for (const std::string& item : std::get<std::vector<std::string>>(value)) {
    if (!first) out += comma;
    first = false;
    append_json_string(out, item);
  }
  out += ']';
}

/// Shortens "…/libs/raft/src/raw_node.cc" to "raft/raw_node.cc:12".
void append_caller(std::string& out, const std::source_location& where) {
  std::string_view path = where.file_name();
  const std::size_t name_slash = path.rfind('/');
  std::string_view name = path;
  if (name_slash != std::string_view::npos) {
    name = path.substr(name_slash + 1);
    std::string_view directory = path.substr(0, name_slash);
    std::size_t slash = directory.rfind('/');
    if (directory.substr(slash == std::string_view::npos ? 0 : slash + 1) == "src" && slash != std::string_view::npos) {
      directory = directory.substr(0, slash);
      slash = directory.rfind('/');
    }
    out += directory.substr(slash == std::string_view::npos ? 0 : slash + 1);
    out += '/';
  }
  out += name;
  out += ':';
  append_number(out, where.line());
}

void write_all(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(descriptor, bytes.data(), bytes.size());
    if (n > 0) bytes.remove_prefix(static_cast<std::size_t>(n));
    else if (n < 0 && errno == EINTR) continue;
    else return;
  }
}

}  // namespace

base::Result<LogOptions> log_options(std::string_view level, std::string_view format, const std::vector<std::string>& outputs) {
  LogOptions options;
  const auto refuse = [](std::string what) { return base::Error(Errc::kInvalidConfig, std::move(what)); };
  std::string name = base::lower_case(level);
  // The names that zap accepts in addition to those that it prints.
  if (name.empty()) name = "info";
  else if (name == "warning") name = "warn";
  else if (name == "dpanic") name = "panic";
  bool known = false;
  for (const LogLevel l : {LogLevel::kDebug, LogLevel::kInfo, LogLevel::kWarn, LogLevel::kError, LogLevel::kPanic, LogLevel::kFatal}) {
    if (name != level_name(l)) continue;
    options.level = l;
    known = true;
  }
  if (!known) return refuse("unrecognized level: " + base::go_quote(level));
  if (format == "console") options.format = LogFormat::kConsole;
  else if (format != "json" && !format.empty())
    return refuse("unknown log format: " + std::string(format) + ", supported values json, console");
  if (!outputs.empty()) options.outputs = outputs;
  return options;
}

ZapLogger::ZapLogger(const LogOptions& options, const base::Clock& clock)
    : level_(options.level),
      format_(options.format),
      sampling_(options.sampling),
      wall_microseconds_(options.wall_microseconds),
      clock_(clock),
      counters_(options.sampling ? std::make_unique<std::array<Counter, 4096>>() : nullptr) {}

ZapLogger::ZapLogger(const LogOptions& options, const base::Clock& clock, std::string& sink) : ZapLogger(options, clock) {
  sink_ = &sink;
}

base::Result<std::unique_ptr<ZapLogger>> ZapLogger::open(const LogOptions& options, const base::Clock& clock) {
  std::unique_ptr<ZapLogger> logger(new ZapLogger(options, clock));
  for (const std::string& output : options.outputs) {
    if (output == "default" || output == "stderr") {
      logger->outputs_.push_back({STDERR_FILENO});
    } else if (output == "stdout") {
      logger->outputs_.push_back({STDOUT_FILENO});
    } else if (output == kJournalOutput) {
      ETCDPP_ASSIGN(Journal journal, Journal::open(options.journal_socket));
      logger->journal_ = std::make_unique<Journal>(std::move(journal));
    } else if (options.rotation) {
      ETCDPP_ASSIGN(logger->rotating_, RotatingFile::open(output, *options.rotation, clock));
    } else {
      const int descriptor = ::open(output.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
      if (descriptor < 0) {
        const int saved = errno;
        return base::Error(Errc::kLogOutput, "open sink " + base::go_quote(output) + ": open " + output + ": " +
                                                 (saved == ENOENT ? "no such file or directory"
                                                                  : std::generic_category().message(saved)) +
                                                 advice_for_writing({saved, std::generic_category()}, base::parent_directory(output)));
      }
      logger->outputs_.push_back({descriptor, output});
    }
  }
  return logger;
}

ZapLogger::~ZapLogger() {
  for (const Output& output : outputs_) {
    if (!output.path.empty()) ::close(output.descriptor);
  }
}

bool ZapLogger::sampled_out(LogLevel level, std::string_view message, std::int64_t wall_milliseconds) {
  if (!sampling_ || level >= LogLevel::kPanic) return false;
  const std::size_t hash = std::hash<std::string_view>{}(message) * 31 + static_cast<std::size_t>(level);
  Counter& counter = (*counters_)[hash % counters_->size()];
  // At the beginning of a second, two threads may both reset the counter. There are then a few more lines, but never
  // too few.
  const std::int64_t second = wall_milliseconds / 1000;
  if (counter.second.exchange(second, std::memory_order_relaxed) != second) counter.count.store(0, std::memory_order_relaxed);
  const std::uint64_t n = counter.count.fetch_add(1, std::memory_order_relaxed) + 1;
  return n > kSampleFirst && (n - kSampleFirst) % kSampleThereafter != 0;
}

void ZapLogger::write_fields(LogLevel level, std::string_view component, std::string_view message,
                             std::span<const LogField> fields, std::source_location where) {
  if (!enabled(level)) return;
  const std::int64_t wall = clock_.wall_milliseconds();
  if (sampled_out(level, message, wall)) return;
  const std::int64_t microseconds = wall_microseconds_ ? wall_microseconds_() : wall * 1000;

  std::string line;
  line.reserve(256);
  if (format_ == LogFormat::kJson) {
    line += "{\"level\":\"";
    line += level_name(level);
    line += "\",\"ts\":\"";
    line += base::rfc3339_microseconds(microseconds);
    line += '"';
    if (!component.empty()) {
      line += ",\"logger\":";
      append_json_string(line, component);
    }
    line += ",\"caller\":\"";
    append_caller(line, where);
    line += "\",\"msg\":";
    append_json_string(line, message);
    for (const LogField& field : fields) {
      line += ',';
      append_json_string(line, field.name);
      line += ':';
      append_json_value(line, field.value, ",");
    }
    line += "}\n";
  } else {
    line += base::rfc3339_microseconds(microseconds);
    line += '\t';
    line += level_name(level);
    if (!component.empty()) (line += '\t') += component;
    line += '\t';
    append_caller(line, where);
    line += '\t';
    line += base::without_url_passwords(message);
    bool first = true;
    for (const LogField& field : fields) {
      line += first ? "\t{" : ", ";
      first = false;
      append_json_string(line, field.name);
      line += ": ";
      append_json_value(line, field.value, ", ");
    }
    if (!first) line += '}';
    line += '\n';
  }

  std::lock_guard lock(mutex_);
  if (sink_) *sink_ += line;
  for (Output& output : outputs_) {
    if (!output.path.empty()) follow_rename(output.descriptor, output.path);
    write_all(output.descriptor, line);
  }
  if (rotating_) write_all(rotating_->make_room(line.size()), line);
  if (!journal_) return;
  std::string caller;
  append_caller(caller, where);
  if (!journal_->send(level, caller, line)) write_all(STDERR_FILENO, line);
}

}  // namespace etcdpp::config
