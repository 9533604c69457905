#pragma once

#include <chrono>
#include <cstdint>

#include <etcdpp/member/loops/write_queue.h>
#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

/// Adds the metrics of admission control.
inline void collect_admission(Families& families, const WriteQueue::Stats& stats) {
  const auto real = [](std::uint64_t value) { return static_cast<double>(value); };
  families.gauge("etcdpp_admission_window_bytes",
                 "Bytes of client writes that this member currently lets into raft at a time.",
                 real(stats.window_bytes));
  families.gauge("etcdpp_admission_in_flight_bytes",
                 "Bytes of client writes that were admitted and have no response yet.", real(stats.in_flight_bytes));
  families.gauge("etcdpp_admission_queued_bytes", "Bytes of client writes that wait for admission.",
                 real(stats.queued_bytes));
  families.gauge("etcdpp_admission_queued_writes", "Client writes that wait for admission.", real(stats.queued_writes));
  families.counter("etcdpp_admission_delayed_total", "Client writes that had to wait for admission.",
                   real(stats.delayed));
  families.counter("etcdpp_admission_wait_seconds_total", "Time that client writes have waited for admission.",
                   std::chrono::duration<double>(stats.waited).count());
  families.counter("etcdpp_admission_dropped_total",
                   "Waiting writes that were never proposed, because they were cancelled or ran out of time.",
                   real(stats.dropped));
  families.counter("etcdpp_admission_refused_total", "Writes that were refused because the admission queue was full.",
                   real(stats.refused));
}

}  // namespace etcdpp::server
