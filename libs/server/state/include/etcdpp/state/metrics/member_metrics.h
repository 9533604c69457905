#pragma once

#include <atomic>
#include <cstdint>

#include <etcdpp/metrics/counter.h>
#include <etcdpp/metrics/histogram.h>
#include <etcdpp/state/metrics/compaction_times.h>
#include <etcdpp/state/metrics/health_checks.h>
#include <etcdpp/state/metrics/promotions.h>
#include <etcdpp/state/metrics/request_times.h>

namespace etcdpp::server {

/// The operations in one read or write of the store, as etcd counts them. prev_kv also counts as a range.
struct Operations {
  std::uint64_t ranges = 0;
  std::uint64_t puts = 0;
  std::uint64_t deletes = 0;
  std::uint64_t put_bytes = 0;
};

/// The numbers that a member counts while it works. Everything else is computed when somebody asks for the metrics (see
/// MetricsPage).
///
/// Threads: any. Numbers that only one loop writes are OwnedCounters.
struct MemberMetrics {
  // Written by the log loop.
  Histogram wal_sync{exponential_bounds(0.001, 2, 14)};
  Histogram wal_write{exponential_bounds(0.001, 2, 14)};
  OwnedCounter wal_bytes;

  // Written by the commit loop.
  Histogram backend_commit{exponential_bounds(0.001, 2, 14)};
  OwnedCounter compacted_rows;
  /// In milliseconds: the time of a commit that included deletions, and of a whole compaction.
  Histogram compaction_pause{exponential_bounds(1, 2, 13)};
  Histogram compaction_total{exponential_bounds(100, 2, 14)};
  CompactionTimes compactions;
  std::atomic<std::int64_t> last_compaction_seconds{0};

  Histogram defragmentation{exponential_bounds(0.1, 2, 13)};
  std::atomic<int> defragmenting{0};

  // Written by all threads that read or write the store.
  Counter ranges, puts, deletes, txns, put_bytes;
  void count(const Operations& done) {
    if (done.ranges != 0) ranges.add(done.ranges);
    if (done.puts != 0) puts.add(done.puts);
    if (done.deletes != 0) deletes.add(done.deletes);
    if (done.put_bytes != 0) put_bytes.add(done.put_bytes);
    if (done.ranges + done.puts + done.deletes > 1) txns.add();
  }

  /// The duration of whole requests for clients of this member, of reading ranges, and of applying entries.
  RequestTimes requests{exponential_bounds(0.001, 2, 14)};
  RequestTimes range_reads{exponential_bounds(0.0001, 2, 20)};
  RequestTimes applies{exponential_bounds(0.0001, 2, 20)};
  Counter slow_applies;

  // Written by the apply loop.
  /// In milliseconds: the time of one slice when a compaction goes through the index.
  Histogram index_compaction_pause{exponential_bounds(0.5, 2, 14)};
  OwnedCounter leases_granted, leases_renewed, leases_revoked, leases_expired;
  Histogram lease_ttl{exponential_bounds(1, 2, 24)};

  // Written by readers.
  Histogram hash{exponential_bounds(0.01, 2, 15)};
  Histogram hash_kv{exponential_bounds(0.01, 2, 15)};
  /// In seconds: the time to send the whole database to a client.
  Histogram database_snapshot{exponential_bounds(0.01, 2, 17)};

  /// Watches, in seconds: one delivery, the same per event, responses to create, cancel and progress requests, and
  /// sending the progress notifications that are due.
  Histogram watch_batch{exponential_bounds(0.001, 2, 14)};
  Histogram watch_event{exponential_bounds(0.001, 2, 14)};
  Histogram watch_control{exponential_bounds(0.001, 2, 14)};
  Histogram watch_progress{exponential_bounds(0.001, 2, 14)};

  /// In seconds: writing a .snap file, and the parts of that for encoding and for syncing.
  Histogram snapshot_save{exponential_bounds(0.001, 2, 14)};
  Histogram snapshot_encode{exponential_bounds(0.001, 2, 14)};
  Histogram snapshot_sync{exponential_bounds(0.001, 2, 14)};

  /// In seconds: storing the database that another member sends, from its first byte on, and the last sync of it.
  Histogram received_database_save{exponential_bounds(0.1, 2, 10)};
  Histogram received_database_sync{exponential_bounds(0.001, 2, 14)};
  /// True from the moment when raft accepts a snapshot of another member until apply has installed it.
  std::atomic<bool> installing_snapshot{false};
  /// The comparisons of state sums that found a difference between members.
  Counter state_mismatches;

  PromotionCounts promotions;

  Counter health_successes, health_failures;
  HealthCheckCounts health_checks;
};

}  // namespace etcdpp::server
