#pragma once

#include <chrono>
#include <cstdint>

#include <etcdpp/base/clock.h>

namespace etcdpp::server {

/// Estimates how many bytes of writes must be inside raft to keep the cluster busy: the recent throughput, times a
/// horizon of four unloaded latencies. So it follows the slowest of disk, network and apply, and covers slow fsyncs and
/// long links.
///
/// A latency under load may come from the window itself. The unloaded latency therefore falls with any write, but
/// rises only with one that found the window nearly empty. Under lasting load, Admission empties the window now and
/// then for that.
///
/// Threads: one at a time; the class is pure.
class AdmissionWindow {
 public:
  static constexpr base::Duration kMinHorizon = std::chrono::milliseconds(125);
  /// In bytes per second. The window assumes at least this throughput, so that a burst need not wait for it to grow.
  static constexpr double kMinThroughput = 8U << 20;
  /// A write measures the unloaded latency if the window held less than this before it.
  static constexpr std::uint64_t kNearlyEmptyBytes = 128U << 10;

  /// A write was applied. It was admitted when the window held `ahead` bytes.
  void on_applied(std::uint64_t cost, std::uint64_t ahead, base::Duration latency, base::Instant now);

  std::uint64_t bytes(base::Instant now) const;
  /// For how long the writes of a full window keep the cluster busy.
  base::Duration horizon() const;
  /// Whether it is time to measure the unloaded latency again.
  bool is_outdated(base::Instant now) const;

 private:
  double recently_applied(base::Instant now) const;

  // Until the first write, the cluster counts as slow, because too small a window is the greater harm.
  base::Duration unloaded_latency_ = std::chrono::milliseconds(250);
  base::Instant measured_at_{};  // zero at first, and while a steep rise waits for a second measurement
  double applied_ = 0;           // in bytes, as of applied_at_; it decays with a time constant of two horizons
  base::Instant applied_at_{};
};

}  // namespace etcdpp::server
