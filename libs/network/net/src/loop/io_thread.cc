#include <etcdpp/net/io_thread.h>

#include <pthread.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <mutex>
#include <utility>

#include <etcdpp/base/assert.h>

#include "loop_seat.h"

namespace etcdpp::net {
namespace {

/// If one part of a turn takes this long, the thread has neglected its sockets.
constexpr base::Duration kLongTurn = std::chrono::milliseconds(250);
/// How often a helper runs tasks that the tasks have posted, before it leaves them to the thread of the loop.
constexpr int kRoundsOfHelp = 4;

thread_local DeferredWakes* deferred_wakes = nullptr;

}  // namespace

DeferredWakes::DeferredWakes() : outer_(std::exchange(deferred_wakes, this)) {}

DeferredWakes::~DeferredWakes() {
  deferred_wakes = outer_;
  wake_all();
}

void DeferredWakes::wake_all() {
  for (IoThread* loop : loops_) loop->seat_->wake_for_tasks();
  loops_.clear();
}

IoThread::IoThread(unsigned index, const base::Clock& clock)
    : index_(index), clock_(clock), epoll_(::epoll_create1(EPOLL_CLOEXEC)), seat_(std::make_unique<LoopSeat>(epoll_)), now_(clock.now()), wheel_(now_) {}

IoThread::~IoThread() {
  // References to calls return to their thread as tasks. The remaining tasks run here, so that nothing leaks.
  run_remaining();
  locals_.clear();
  ::close(epoll_);
}

bool IoThread::run_remaining() {
  owner_ = std::this_thread::get_id();
  bool any = false;
  while (seat_->take_tasks(tasks_) || !retired_.empty()) {
    any = true;
    for (Task& task : tasks_) task();
    tasks_.clear();
    std::exchange(retired_, {}).clear();
  }
  return any;
}

bool IoThread::is_current() const { return owner_.load(std::memory_order_relaxed) == std::this_thread::get_id(); }

void IoThread::post(Task task) {
  if (!seat_->post(std::move(task))) return;
  if (deferred_wakes == nullptr) seat_->wake_for_tasks();
  else if (!deferred_wakes->owed_to(*this)) deferred_wakes->loops_.push_back(this);
}

void IoThread::wake() { seat_->wake(); }

bool IoThread::help() {
  const bool own = is_current();
  if (!own && !seat_->begin_help()) return false;
  const std::thread::id holder = owner_.exchange(std::this_thread::get_id(), std::memory_order_relaxed);
  if (!own) now_ = clock_.now();
  int rounds = 0;
  for (; rounds < kRoundsOfHelp && run_tasks(); ++rounds)
    for (const auto& hook : write_hooks_) hook();
  if (own) return rounds > 0;
  // Only the holder destroys retired objects, because it may have events for them already.
  const bool more = again_ || !retired_.empty() || time_to_sleep(wakes_at_ - now_) < wakes_at_ - now_;
  owner_.store(holder, std::memory_order_relaxed);
  seat_->end_help(more);
  return true;
}

void IoThread::step_away() {
  if (!is_current()) return;
  owner_.store({}, std::memory_order_relaxed);
  wakes_at_ = now_;  // whoever takes the seat looks at the timers
  seat_->leave(again_, kLongestAbsence);
}

void IoThread::call_spare() { seat_->call_spare(); }

std::size_t IoThread::next_local_slot() {
  static std::atomic<std::size_t> next = 0;
  return next.fetch_add(1);
}

void IoThread::add_fd(int fd, std::uint32_t events, FdHandler& handler) {
  epoll_event event{};
  event.events = events;
  event.data.ptr = &handler;
  const int failed = ::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
  ETCDPP_ASSERT(failed == 0, "a descriptor could not be watched");
}

void IoThread::change_fd(int fd, std::uint32_t events, FdHandler& handler) {
  epoll_event event{};
  event.events = events;
  event.data.ptr = &handler;
  const int failed = ::epoll_ctl(epoll_, EPOLL_CTL_MOD, fd, &event);
  ETCDPP_ASSERT(failed == 0, "a descriptor that is not watched was changed");
}

void IoThread::remove_fd(int fd) { ::epoll_ctl(epoll_, EPOLL_CTL_DEL, fd, nullptr); }

void IoThread::pause_reading() {
  if (paused_++ == 0) {
    for (const auto& listener : pause_listeners_) listener(true);
  }
}

void IoThread::resume_reading() {
  ETCDPP_ASSERT(paused_ > 0, "reading was resumed more often than paused");
  if (--paused_ == 0) {
    attentive_since_ = clock_.now();
    for (const auto& listener : pause_listeners_) listener(false);
  }
}

void IoThread::update_time() {
  const base::Instant before = std::exchange(now_, clock_.now());
  if (now_ - before > kLongTurn) attentive_since_ = now_;
}

bool IoThread::run_tasks() {
  if (!seat_->take_tasks(tasks_)) return false;
  update_time();
  for (Task& task : tasks_) task();
  tasks_.clear();
  return true;
}

base::Duration IoThread::time_to_sleep(base::Duration max_wait) {
  const auto due = wheel_.next_due();
  if (!due || max_wait <= base::Duration::zero()) return max_wait;
  const base::Duration slack = *due > punctual_until_ + TimerWheel::kTick ? timer_slack_ : base::Duration::zero();
  return std::clamp<base::Duration>(*due + slack - now_, base::Duration::zero(), max_wait);
}

void IoThread::step(base::Duration max_wait) {
  if (owner_.load(std::memory_order_relaxed) == std::thread::id()) owner_ = std::this_thread::get_id();

  now_ = clock_.now();
  max_wait = std::exchange(again_, false) ? base::Duration::zero() : time_to_sleep(std::min<base::Duration>(max_wait, std::chrono::hours(1)));
  wakes_at_ = now_ + max_wait;
  const bool sleeps = max_wait > base::Duration::zero() && seat_->fall_asleep();
  std::array<epoll_event, 256> events;
  const auto milliseconds = sleeps ? std::chrono::ceil<std::chrono::milliseconds>(max_wait).count() : 0;
  const int ready = ::epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(milliseconds));
  if (sleeps) seat_->wake_up();
  now_ = clock_.now();

  if (before_turn_) before_turn_();
  for (int i = 0; i < ready; ++i) {
    if (events[i].data.ptr != nullptr) static_cast<FdHandler*>(events[i].data.ptr)->on_ready(events[i].events);
  }
  run_tasks();
  wheel_.advance(now_);
  for (const auto& hook : batch_end_hooks_) hook();
  // The answers of the hooks are written in this turn, before the sockets are read again. The tasks may also create
  // work for the hooks.
  if (run_tasks()) again_ = true;
  for (const auto& hook : write_hooks_) hook();
  // Destructors may retire more objects. Those are destroyed in the next turn.
  std::exchange(retired_, {}).clear();
  update_time();
}

void IoThread::run() {
  const std::thread::id self = std::this_thread::get_id();
  owner_ = self;
  while (!stopping_.load(std::memory_order_acquire)) {
    step(std::chrono::hours(1));
    if (after_turn_) after_turn_();
    if (is_current()) continue;
    if (!seat_->take_if_empty()) return;
    owner_ = self;
  }
  step({});
  seat_->dismiss_spares();
}

void IoThread::run_as_spare() {
  while (seat_->await_seat()) {
    // The thread that has left may have other work than sockets and tasks.
    again_ = true;
    run();
  }
}

IoThreads::IoThreads(unsigned count, const base::Clock& clock, std::string name, unsigned spares) : name_(std::move(name)), spares_(spares) {
  for (unsigned i = 0; i < std::max(count, 1u); ++i) {
    threads_.push_back(std::make_unique<IoThread>(i, clock));
    if (spares_ > 0) threads_.back()->seat_->add_spares();
  }
}

IoThreads::~IoThreads() {
  stop();
  threads_.clear();
}

void IoThreads::start() {
  ETCDPP_ASSERT(running_.empty(), "the I/O threads were started twice");
  for (auto& thread : threads_) {
    for (unsigned i = 0; i <= spares_; ++i) {
      running_.emplace_back([this, io = thread.get(), first = i == 0] {
        ::pthread_setname_np(::pthread_self(), (name_ + "-" + std::to_string(io->index())).c_str());
        if (first) io->run();
        if (spares_ > 0) io->run_as_spare();
      });
    }
  }
}

void IoThreads::stop() {
  for (auto& thread : threads_) {
    thread->stopping_.store(true, std::memory_order_release);
    // Posting a task is not enough: another thread may run it in help(), and then the sleeping thread never wakes.
    thread->wake();
  }
  for (std::thread& thread : running_) thread.join();
  running_.clear();
}

void IoThreads::run_remaining() {
  bool any = true;
  while (std::exchange(any, false))
    for (auto& thread : threads_) any |= thread->run_remaining();
}

void IoThreads::pause_reading() {
  for (auto& thread : threads_) thread->post([io = thread.get()] { io->pause_reading(); });
}

void IoThreads::resume_reading() {
  for (auto& thread : threads_) thread->post([io = thread.get()] { io->resume_reading(); });
}

void IoThreads::run_in_each(const std::function<void(IoThread&)>& task) {
  std::mutex mutex;  // guards `left`
  std::condition_variable done;
  std::size_t left = threads_.size();
  for (auto& thread : threads_) {
    thread->post([&, io = thread.get()] {
      task(*io);
      std::lock_guard lock(mutex);
      if (--left == 0) done.notify_one();
    });
  }
  std::unique_lock lock(mutex);
  done.wait(lock, [&] { return left == 0; });
}

}  // namespace etcdpp::net
