#include <etcdpp/base/ordered_work.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>
#include <vector>

namespace etcdpp::base {

Result<> OrderedWork::run(unsigned threads) const {
  std::atomic<std::size_t> next_job = 0;
  std::mutex mutex;  // guards `turn` and `outcome`
  std::condition_variable turned;
  std::size_t turn = 0;
  Result<> outcome;
  const auto work = [&](unsigned thread) {
    for (std::size_t job = next_job++; job < jobs; job = next_job++) {
      prepare(job, thread);
      std::unique_lock lock(mutex);
      turned.wait(lock, [&] { return turn == job; });
      if (outcome) outcome = finish(job, thread);
      if (!outcome) next_job = jobs;
      ++turn;
      lock.unlock();
      turned.notify_all();
    }
  };
  std::vector<std::jthread> others;
  for (unsigned thread = 1; thread < threads && thread < jobs; ++thread) {
    try {
      others.emplace_back(work, thread);
    } catch (const std::system_error&) {
      break;
    }
  }
  work(0);
  others.clear();
  return outcome;
}

}  // namespace etcdpp::base
