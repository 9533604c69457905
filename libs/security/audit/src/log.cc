#include <etcdpp/audit/log.h>

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <string_view>
#include <utility>

#include <etcdpp/base/rfc3339.h>

#include "log_file.h"

namespace etcdpp::audit {
namespace {

constexpr std::chrono::milliseconds kWaitForPipe{100};
constexpr int kMaxWaitsAtEnd = 10;
/// After a write, the thread lets lines gather, so that a busy member does not wake it for each of them.
constexpr std::chrono::milliseconds kGatherTime{2};

/// Without this, a pipe without a reader and the limit of a file's size would end the process.
void block_signals_of_writes() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGPIPE);
  sigaddset(&signals, SIGXFSZ);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

}  // namespace

base::Result<std::unique_ptr<Log>> Log::open(const std::string& path, const base::Clock& clock, base::Logger& logger) {
  auto file = std::make_unique<LogFile>(path);
  if (const auto opened = file->follow_path(); !opened) {
    const bool lacks_reader = opened.error().code == std::errc::no_such_device_or_address && file->is_pipe();
    if (!lacks_reader) return opened.error();
  }
  return std::unique_ptr<Log>(new Log(std::move(file), clock, logger));
}

Log::Log(std::unique_ptr<LogFile> file, const base::Clock& clock, base::Logger& logger)
    : file_(std::move(file)), clock_(clock), logger_(logger), thread_([this] { run(); }) {}

Log::~Log() {
  close();
}

void Log::close() {
  queue_.close();
  if (thread_.joinable()) thread_.join();
}

void Log::add(std::string line) {
  const std::size_t cost = line.capacity();
  if (!queue_.try_push(std::move(line), cost)) ++dropped_;
}

void Log::run() {
  pthread_setname_np(pthread_self(), "audit");
  block_signals_of_writes();
  std::vector<std::string> lines;
  for (bool last = false; !last;) {
    queue_.wait();
    last = queue_.closed();
    if (queue_.take(lines) || dropped_ != told_) write(lines);
    lines.clear();
    if (!last) std::this_thread::sleep_for(kGatherTime);
  }
}

base::Result<> Log::open_file() {
  base::Result<> followed = file_->follow_path();
  const bool was_renamed = std::exchange(renamed_, !followed && file_->is_open());
  if (!renamed_) return followed;
  if (!was_renamed)
    logger_.warn("the audit log cannot be opened after its rotation; its lines go to the renamed file until it can",
                 {{"error", followed.error().message()}});
  return {};
}

void Log::write(const std::vector<std::string>& lines) {
  const base::Result<> opened = open_file();
  const std::uint64_t dropped = dropped_;
  std::string text = opened && file_->ends_within_line() ? "\n" : "";
  if (dropped != told_)
    text += R"({"time":")" + base::rfc3339(clock_.wall_milliseconds()) + R"(","dropped":)" +
            std::to_string(dropped - told_) + "}\n";
  const std::size_t preface = text.size();
  for (const std::string& line : lines) text += line;

  std::string_view rest = text;
  const base::Result<> outcome = opened ? append(rest) : opened;
  if (text.size() - rest.size() >= preface) told_ = dropped;
  const auto lost = static_cast<std::uint64_t>(
      std::ranges::count(rest.substr(rest.size() - std::min(rest.size(), text.size() - preface)), '\n'));
  const bool was_failing = std::exchange(failing_, !outcome);
  if (failing_ && !was_failing)
    logger_.warn("the audit log cannot be written; its lines are dropped until it can",
                 {{"error", outcome.error().message()}});
  if (was_failing && !failing_) logger_.info("the audit log is written again", {{"path", file_->path()}});
  dropped_ += lost;
  written_ += lines.size() - lost;
}

base::Result<> Log::append(std::string_view& rest) {
  while (!rest.empty()) {
    ETCDPP_ASSIGN(const std::size_t taken, file_->append(rest, kWaitForPipe));
    rest.remove_prefix(taken);
    if (taken == 0 && queue_.closed() && ++waits_at_end_ >= kMaxWaitsAtEnd)
      return base::Error(std::make_error_code(std::errc::timed_out), file_->path());
  }
  return {};
}

}  // namespace etcdpp::audit
