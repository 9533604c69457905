#include <etcdpp/credentials/slow_work.h>

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <utility>

namespace etcdpp::credentials {

struct SlowWork::Shared {
  bool has_job() const {
    return std::ranges::any_of(lanes, [](const std::deque<Job>& lane) { return !lane.empty(); });
  }
  Job take_job() {
    do turn = (turn + 1) % lanes.size();
    while (lanes[turn].empty());
    Job job = std::move(lanes[turn].front());
    lanes[turn].pop_front();
    return job;
  }

  std::mutex mutex;  // guards the members below
  std::condition_variable changed;
  std::array<std::deque<Job>, 4> lanes;
  std::size_t turn = 0;
  /// For each thread: the `done` of the job at which it works, or nothing.
  std::vector<std::move_only_function<void()>> running;
  bool stopped = false;
};

SlowWork::SlowWork(unsigned threads, std::size_t most_waiting)
    : most_threads_(threads), most_waiting_(most_waiting), shared_(std::make_shared<Shared>()) {
  shared_->running.resize(threads);
}

bool SlowWork::run(Lane lane, Job job) {
  const std::lock_guard lock(shared_->mutex);
  std::deque<Job>& waiting = shared_->lanes.at(static_cast<std::size_t>(lane));
  if (shared_->stopped || waiting.size() >= most_waiting_) return false;
  try {
    while (threads_.size() < most_threads_)
      threads_.emplace_back([shared = shared_, index = threads_.size()] { serve(*shared, index); });
  } catch (const std::system_error&) {
    if (threads_.empty()) return false;
  }
  waiting.push_back(std::move(job));
  shared_->changed.notify_one();
  return true;
}

void SlowWork::serve(Shared& shared, std::size_t index) {
  constexpr int kNice = 5;
  const sched_param ordinary{};
  ::pthread_setname_np(::pthread_self(), "credentials");
  ::sched_setscheduler(0, SCHED_BATCH, &ordinary);
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNice);

  std::unique_lock lock(shared.mutex);
  while (true) {
    shared.changed.wait(lock, [&] { return shared.stopped || shared.has_job(); });
    if (shared.stopped) return;
    Job job = shared.take_job();
    shared.running[index] = std::move(job.done);
    lock.unlock();
    std::exchange(job.work, nullptr)();
    lock.lock();
    // stop() joins a thread whose place is empty, so `done` ends before stop() does.
    auto done = std::exchange(shared.running[index], nullptr);
    lock.unlock();
    if (done) std::exchange(done, nullptr)();
    lock.lock();
  }
}

void SlowWork::stop() {
  decltype(Shared::lanes) dropped;
  std::vector<std::move_only_function<void()>> abandoned(most_threads_);
  std::vector<std::thread> threads;
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->stopped = true;
    dropped.swap(shared_->lanes);
    abandoned.swap(shared_->running);
    threads.swap(threads_);
  }
  shared_->changed.notify_all();
  for (std::size_t i = 0; i < threads.size(); ++i) abandoned[i] ? threads[i].detach() : threads[i].join();
}

}  // namespace etcdpp::credentials
