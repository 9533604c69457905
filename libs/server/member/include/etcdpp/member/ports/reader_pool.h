#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include <etcdpp/base/mailbox.h>

namespace etcdpp::server {

/// Runs long reads, such as hashes, sorted lists and long transactions, outside of the I/O threads. They run in slices
/// and take turns. Jobs with few slices so far go before those that have had many, so a short job does not wait for
/// long ones. Every fourth slice is for the long ones.
///
/// Threads: run() and run_in_slices() from any thread; step() from the `reader` thread. Limit: kMaxJobs. Above it,
/// further jobs are refused.
class ReaderPool {
 public:
  /// Returns true if it must be called again, because there is more to do.
  using Slice = std::move_only_function<bool()>;

  /// Returns false if too many jobs are waiting.
  bool run(std::move_only_function<void()> job) {
    return run_in_slices([job = std::move(job)]() mutable {
      job();
      return false;
    });
  }
  bool run_in_slices(Slice slice) {
    if (jobs_.fetch_add(1, std::memory_order_relaxed) < kMaxJobs && mailbox_.try_push(std::move(slice))) return true;
    jobs_.fetch_sub(1, std::memory_order_relaxed);
    return false;
  }

  /// Runs one slice of the next job. Returns false if there is none.
  bool step() {
    if (mailbox_.take(taken_))
      for (Slice& slice : taken_) young_.push_back({std::move(slice), 0});
    if (young_.empty() && old_.empty()) return false;
    const bool old_ones_turn = !old_.empty() && (young_.empty() || ++steps_ % 4 == 0);
    std::deque<Job>& jobs = old_ones_turn ? old_ : young_;
    Job job = std::move(jobs.front());
    jobs.pop_front();
    if (!job.slice()) {
      jobs_.fetch_sub(1, std::memory_order_relaxed);
    } else if (++job.slices_done < kSlicesOfYoung) {
      young_.push_back(std::move(job));
    } else {
      old_.push_back(std::move(job));
    }
    return true;
  }
  void wait() { mailbox_.wait(); }
  void stop() { mailbox_.close(); }
  bool stopped() const { return mailbox_.closed(); }
  /// Call this after the thread has ended. It drops the remaining jobs.
  void drop() {
    mailbox_.take(taken_);
    taken_.clear();
    young_.clear();
    old_.clear();
  }

 private:
  struct Job {
    Slice slice;
    unsigned slices_done;
  };
  static constexpr std::size_t kMaxJobs = 1000;
  static constexpr unsigned kSlicesOfYoung = 10;
  base::Mailbox<Slice> mailbox_{kMaxJobs};
  std::atomic<std::size_t> jobs_{0};
  // Only the reader thread uses this.
  std::vector<Slice> taken_;
  std::deque<Job> young_, old_;
  std::uint64_t steps_ = 0;
};

}  // namespace etcdpp::server
