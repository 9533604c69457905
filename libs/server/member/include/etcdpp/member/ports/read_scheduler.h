#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/member/loops/fair_queue.h>

namespace etcdpp::server {

/// A client's read that is too long for an I/O thread. The `reader` thread runs it in slices.
class LongRead {
 public:
  virtual ~LongRead() = default;

  /// Works for about a millisecond. Returns true if there is more to do.
  virtual bool run_slice() = 0;
  /// Called instead of the next slice, if the read was cancelled.
  virtual void on_dropped() = 0;

  /// Any thread may set this when the client has gone.
  std::atomic<bool> cancelled = false;
  /// A slice sets this to wait for memory, and ReaderPool::resume() clears it. The read keeps its place meanwhile.
  std::atomic<bool> paused = false;
  /// The scheduler adds the time that the read waits for a place.
  base::Duration waited{};
};

/// A LongRead with the facts that decide when it runs.
struct ReadJob {
  std::shared_ptr<LongRead> read;
  std::uint64_t connection = 0;
  /// An estimate of the number of keys that it visits.
  std::uint64_t keys = 0;
  /// Whether it needs memory that slow clients may be holding. Only such a read may pause.
  bool needs_memory = false;
  /// If it has not started by then, it is likely to miss its deadline.
  base::Instant late_at = base::Instant::max();
};

/// Decides which of the clients' long reads run. If all ran at once, each would be too slow for its deadline, so a few
/// run to their end while the others wait.
///
/// Reads are sorted into eight lanes: by size (up to 10,000 keys, 100,000, a million, and more), and by whether they
/// need memory. Each lane has one place, which connections get in fair turns. So a read waits only for reads of similar
/// size, and a client that holds memory without reading delays only the reads that need memory.
///
/// - A read that runs much longer than its lane expects gives up its place, and continues beside the others.
/// - A late read starts only when no other waits in its lane. Otherwise, clients that time out and retry would make
///   every read start just before its deadline, and none would finish.
///
/// Threads: one; the owner passes the time. Limit: no read is refused. Each belongs to an open call, whose number is
/// limited, and cancelled reads leave the queues within kSweepInterval.
class ReadScheduler {
 public:
  static constexpr base::Duration kSweepInterval = std::chrono::milliseconds(100);

  void add(ReadJob job, base::Instant now);
  /// Runs one slice. Returns false if no read can run.
  bool step(base::Instant now);

 private:
  static constexpr std::size_t kSizes = 4;

  struct Waiting {
    ReadJob job;
    base::Instant since;
  };
  struct Lane {
    FairQueue<Waiting> queue;
    std::vector<Waiting> late;
    bool occupied = false;
  };
  struct Running {
    std::shared_ptr<LongRead> read;
    std::size_t lane = 0;
    /// For how many more slices it may hold the lane's place; 0 once it has given it up.
    std::size_t slices_left = 0;
  };

  void fill_place(std::size_t index, base::Instant now);
  void drop_cancelled(base::Instant now);

  std::array<Lane, 2 * kSizes> lanes_;
  std::deque<Running> running_;  // in the order of their next slices
  base::Instant next_sweep_{};
};

}  // namespace etcdpp::server
