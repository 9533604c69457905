#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include <etcdpp/base/clock.h>

namespace etcdpp::server {

/// The recent history of one number, which tells steady growth from a burst or a cycle.
///
/// It is pure: the caller passes the time. Older samples are merged, so it keeps at most kMaxSpans records.
/// Threads: one owner.
class Trend {
 public:
  /// Anything shorter counts as a burst.
  static constexpr base::Duration kMinWindow = std::chrono::seconds(20);
  static constexpr base::Duration kMaxWindow = std::chrono::days(16);
  /// A window is split into this many equal parts.
  static constexpr int kParts = 4;
  static constexpr std::size_t kMaxSpans = 1024;

  struct Growth {
    double per_second = 0;  ///< The slowest rise from one part to the next. It is above zero.
    double peak = 0;        ///< The largest value in the last part.
  };

  /// Call this about once a second while the value changes. The time must not decrease.
  void add(base::Instant now, double value);

  /// The growth in the `window` that ends at `now`. It is steady if both the min and the max rise from each part to
  /// the next, and the whole last part lies above the whole first one. Otherwise the result is empty, as it is if the
  /// samples do not cover the window.
  std::optional<Growth> steady_growth(base::Instant now, base::Duration window) const;

 private:
  /// The samples from `begin` until the next span begins.
  struct Span {
    base::Instant begin;
    double min;
    double max;
  };
  void merge_old_spans(base::Instant now);

  std::vector<Span> spans_;
};

/// The growth per second of a count that looks like a leak, or else 0. Such a count has grown steadily by at least
/// 1,000, and by at least a quarter of its value.
double leak_per_second(const Trend& count, base::Instant now);

}  // namespace etcdpp::server
