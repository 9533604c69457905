#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

namespace etcdpp::credentials {

/// A pool of threads for hashes of passwords and signatures of tokens, which anybody can make a server compute. The
/// threads have a low priority, so that they take no time from raft or from other clients. They begin with the first
/// job.
///
/// Each Lane is a queue, and the lanes take turns. So a flood of wrong passwords delays the other lanes by one job
/// only.
///
/// Threads: run() from any; stop() from that of the owner. Limit: `most_waiting` jobs in each lane.
class SlowWork {
 public:
  enum class Lane { kNewPassword, kLogin, kSigning, kVerifying };
  struct Job {
    /// It may still run after stop(), so it must own all that it uses.
    std::move_only_function<void()> work;
    /// It runs after `work` in the same thread, and must be short. After stop(), it neither runs nor exists.
    std::move_only_function<void()> done;
  };

  SlowWork(unsigned threads, std::size_t most_waiting);
  SlowWork(const SlowWork&) = delete;
  SlowWork& operator=(const SlowWork&) = delete;
  ~SlowWork() { stop(); }

  /// Returns false, and destroys the job, if the lane is full, the pool has stopped, or the system allows no thread.
  bool run(Lane lane, Job job);
  /// Drops the waiting jobs. It does not wait for running ones, because a hash of the largest cost takes days.
  void stop();

 private:
  struct Shared;
  static void serve(Shared& shared, std::size_t index);

  const unsigned most_threads_;
  const std::size_t most_waiting_;
  const std::shared_ptr<Shared> shared_;
  std::vector<std::thread> threads_;  // under the mutex of shared_
};

}  // namespace etcdpp::credentials
