#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>

namespace etcdpp::base {

/// Shows the progress of a long task on a terminal. All programs use this bar.
///
///     restoring [########............]  41 %  412 MB, 310 MB/s, 2 s left
///
/// The bar appears after half a second, so short work shows nothing. It changes at most ten times per second. Threads:
/// one.
class ProgressBar {
 public:
  using Sink = std::function<void(BytesView)>;
  /// Shows no bar.
  ProgressBar() = default;
  /// An empty sink shows no bar, either.
  ProgressBar(const Clock& clock, Sink sink);
  ~ProgressBar() { clear(); }
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;

  /// Returns a sink for standard error. The sink is empty if standard error is not a terminal and `always` is false.
  static Sink standard_error(bool always = false);

  /// Begins a part of the work, of about `total` bytes. If the total is not known, it is 0, and the bar shows no
  /// percentage.
  void begin(const std::string& what, std::uint64_t total);
  void add(std::uint64_t bytes) {
    done_ += bytes;
    if (sink_ && done_ >= next_look_) look();
  }
  /// For work that counts its bytes itself.
  void set(std::uint64_t done, std::uint64_t total) {
    total_ = total;
    done_ = done;
    if (sink_ && done_ >= next_look_) look();
  }
  /// Removes the bar from the terminal.
  void clear();

 private:
  void look();

  const Clock* clock_ = nullptr;
  Sink sink_;
  Instant created_{};
  Instant begun_{};
  Instant shown_{};
  std::string what_;
  std::uint64_t total_ = 0;
  std::uint64_t done_ = 0;
  std::uint64_t next_look_ = 0;
  bool visible_ = false;
};

}  // namespace etcdpp::base
