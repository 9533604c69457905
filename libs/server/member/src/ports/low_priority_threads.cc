#include <etcdpp/member/ports/low_priority_threads.h>

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <system_error>
#include <utility>

namespace etcdpp::server {

namespace {

void lower_priority() {
  constexpr int kNice = 5;
  const sched_param ordinary{};
  ::sched_setscheduler(0, SCHED_BATCH, &ordinary);
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::syscall(SYS_gettid)), kNice);
}

}  // namespace

base::Result<> LowPriorityThreads::start(std::move_only_function<void()> work) {
  const std::lock_guard lock(mutex_);
  if (joined_) return base::Error(Errc::kStopped);
  std::erase_if(threads_, [](Running& running) {
    if (running.ended) running.thread.join();
    return running.ended;
  });
  Running& running = threads_.emplace_back();
  try {
    running.thread = std::thread([this, &running, work = std::move(work)]() mutable {
      pthread_setname_np(pthread_self(), name_.c_str());
      lower_priority();
      work();
      work = {};  // what it has captured may be large
      const std::lock_guard ending(mutex_);
      running.ended = true;
    });
  } catch (const std::system_error& error) {
    threads_.pop_back();
    return base::Error(error.code(), error.what());
  }
  return {};
}

void LowPriorityThreads::join() {
  std::list<Running> threads;
  {
    const std::lock_guard lock(mutex_);
    joined_ = true;
    // The threads refer to their elements of the list, which do not move.
    threads.splice(threads.end(), threads_);
  }
  joining_.notify_all();
  for (Running& running : threads) running.thread.join();
}

bool LowPriorityThreads::sleep(base::Duration time) {
  std::unique_lock lock(mutex_);
  return !joining_.wait_for(lock, time, [this]() ETCDPP_WITH_LOCK(mutex_) { return joined_; });
}

}  // namespace etcdpp::server
