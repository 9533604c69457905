#include <etcdpp/base/progress_bar.h>

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>

#include <etcdpp/base/human_bytes.h>

namespace etcdpp::base {

namespace {

/// The number of bytes between two looks at the clock.
constexpr std::uint64_t kLookEvery = 64u << 10;
constexpr Duration kQuiet = std::chrono::milliseconds(500);
constexpr Duration kBetween = std::chrono::milliseconds(100);
constexpr std::size_t kWidth = 20;

std::string time_text(double seconds) {
  const auto whole = static_cast<std::uint64_t>(std::ceil(std::min(seconds, 1e9)));
  if (whole < 100) return std::to_string(whole) + " s";
  const std::uint64_t minutes = (whole + 30) / 60;
  if (minutes < 100) return std::to_string(minutes) + " min";
  return std::to_string((minutes + 30) / 60) + " h";
}

}  // namespace

ProgressBar::ProgressBar(const Clock& clock, Sink sink)
    : clock_(&clock), sink_(std::move(sink)), created_(clock.now()), begun_(created_), shown_(created_) {}

ProgressBar::Sink ProgressBar::standard_error(bool always) {
  if (!always && ::isatty(STDERR_FILENO) != 1) return {};
  return [](BytesView bytes) {
    while (!bytes.empty()) {
      const ssize_t n = ::write(STDERR_FILENO, bytes.data(), bytes.size());
      if (n < 0 && errno == EINTR) continue;
      if (n <= 0) return;
      bytes.remove_prefix(static_cast<std::size_t>(n));
    }
  };
}

void ProgressBar::begin(const std::string& what, std::uint64_t total) {
  what_ = what;
  total_ = total;
  done_ = 0;
  next_look_ = kLookEvery;
  if (sink_) begun_ = clock_->now();
}

void ProgressBar::look() {
  next_look_ = done_ + kLookEvery;
  const Instant now = clock_->now();
  if (now - created_ < kQuiet || now - shown_ < kBetween) return;
  shown_ = now;
  std::string line = "\r" + what_;
  if (total_ != 0) {
    // A total is often an estimate, so the bar never says 100 % before the work is done.
    const auto percent = static_cast<std::size_t>(std::min(99.0, static_cast<double>(done_) * 100 / static_cast<double>(total_)));
    std::string bar(kWidth * percent / 100, '#');
    bar.resize(kWidth, '.');
    line += " [" + bar + "] " + (percent < 10 ? " " : "") + std::to_string(percent) + " %";
  }
  line += "  " + human_bytes(done_);
  const double seconds = std::chrono::duration<double>(now - begun_).count();
  const double rate = seconds > 0 ? static_cast<double>(done_) / seconds : 0;
  if (rate >= 1) {
    line += ", " + human_bytes(static_cast<std::uint64_t>(rate)) + "/s";
    if (done_ < total_) line += ", " + time_text(static_cast<double>(total_ - done_) / rate) + " left";
  }
  sink_(line + "\x1b[K");
  visible_ = true;
}

void ProgressBar::clear() {
  if (visible_) sink_("\r\x1b[K");
  visible_ = false;
}

}  // namespace etcdpp::base
