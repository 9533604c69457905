#include "loop_seat.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <utility>

#include <etcdpp/base/assert.h>

namespace etcdpp::net {
namespace {

void watch_descriptor(int epoll, int operation, int fd, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  const int failed = ::epoll_ctl(epoll, operation, fd, &event);
  ETCDPP_ASSERT(failed == 0, "the descriptors of an I/O thread could not be created: too many open files at start");
}

void signal_event(int eventfd) {
  const std::uint64_t one = 1;
  // This can fail only if the counter overflows.
  [[maybe_unused]] const auto written = ::write(eventfd, &one, sizeof one);
}

}  // namespace

LoopSeat::LoopSeat(int epoll) : epoll_(epoll), bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  // Each write is an edge, so nobody needs to read the counter.
  watch_descriptor(epoll_, EPOLL_CTL_ADD, bell_, EPOLLIN | EPOLLET);
}

LoopSeat::~LoopSeat() {
  for (const int fd : {bell_, spares_epoll_, alarm_, dismissal_})
    if (fd >= 0) ::close(fd);
}

void LoopSeat::ring() const {
  signal_event(bell_);
}

bool LoopSeat::post(Task task) {
  const std::lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
  return state_ == State::kAsleep && !rung_;
}

void LoopSeat::wake_for_tasks() {
  {
    const std::lock_guard lock(mutex_);
    if (state_ != State::kAsleep || tasks_.empty() || std::exchange(rung_, true)) return;
  }
  ring();
}

void LoopSeat::wake() {
  {
    const std::lock_guard lock(mutex_);
    turn_wanted_ = true;
    if (state_ != State::kAsleep || std::exchange(rung_, true)) return;
  }
  ring();
}

bool LoopSeat::take_tasks(std::vector<Task>& out) {
  const std::lock_guard lock(mutex_);
  if (tasks_.empty()) return false;
  out.swap(tasks_);
  return true;
}

bool LoopSeat::fall_asleep() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(turn_wanted_, false) || !tasks_.empty()) return false;
  state_ = State::kAsleep;
  rung_ = false;
  return true;
}

void LoopSeat::wake_up() {
  std::unique_lock lock(mutex_);
  help_ended_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return state_ != State::kHelped; });
  state_ = State::kRunning;
  turn_wanted_ = false;
}

bool LoopSeat::begin_help() {
  const std::lock_guard lock(mutex_);
  // After a ring, the holder is on its way, unless it has left.
  if (state_ != State::kAsleep || tasks_.empty() || (rung_ && !empty_)) return false;
  state_ = State::kHelped;
  return true;
}

bool LoopSeat::rest(bool more) {
  state_ = State::kAsleep;
  rung_ = more || turn_wanted_ || !tasks_.empty();
  return rung_;
}

void LoopSeat::end_help(bool more) {
  bool has_work = false;
  {
    const std::lock_guard lock(mutex_);
    has_work = rest(more);
  }
  help_ended_.notify_all();
  if (has_work) ring();
}

void LoopSeat::add_spares() {
  spares_epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  alarm_ = ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
  dismissal_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  watch_descriptor(spares_epoll_, EPOLL_CTL_ADD, epoll_, EPOLLONESHOT);
  watch_descriptor(spares_epoll_, EPOLL_CTL_ADD, alarm_, EPOLLIN | EPOLLET);
  // Only this event is level-triggered, so it wakes all spare threads, and the others wake one.
  epoll_event dismissal{.events = EPOLLIN, .data = {.u64 = 1}};
  const int failed = ::epoll_ctl(spares_epoll_, EPOLL_CTL_ADD, dismissal_, &dismissal);
  ETCDPP_ASSERT(failed == 0, "the descriptors of an I/O thread could not be created: too many open files at start");
}

void LoopSeat::watch_loop(bool watched) const {
  watch_descriptor(spares_epoll_, EPOLL_CTL_MOD, epoll_, EPOLLONESHOT | (watched ? std::uint32_t{EPOLLIN} : 0U));
}

void LoopSeat::set_alarm(base::Duration after) const {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(after);
  const itimerspec once{.it_interval = {}, .it_value = {seconds.count(), (after - seconds).count()}};
  ::timerfd_settime(alarm_, 0, &once, nullptr);
}

// The alarm and the watch change under the mutex. Otherwise, a thread that returns could undo what the next one has
// set.
void LoopSeat::leave(bool more, base::Duration patience) {
  ETCDPP_ASSERT(spares_epoll_ >= 0, "only the thread of a loop with spare threads may step away");
  const std::lock_guard lock(mutex_);
  empty_ = true;
  if (rest(more)) ring();
  set_alarm(patience);
}

void LoopSeat::call_spare() {
  const std::lock_guard lock(mutex_);
  if (empty_ && !std::exchange(spare_called_, true)) watch_loop(true);
}

bool LoopSeat::take_if_empty() {
  std::unique_lock lock(mutex_);
  help_ended_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return !empty_ || state_ != State::kHelped; });
  if (!std::exchange(empty_, false)) return false;
  state_ = State::kRunning;
  set_alarm({});
  if (std::exchange(spare_called_, false)) watch_loop(false);
  return true;
}

bool LoopSeat::await_seat() {
  for (;;) {
    epoll_event event{};
    if (::epoll_wait(spares_epoll_, &event, 1, -1) != 1) continue;
    if (event.data.u64 != 0) return false;
    if (take_if_empty()) return true;
  }
}

void LoopSeat::dismiss_spares() const {
  if (dismissal_ >= 0) signal_event(dismissal_);
}

}  // namespace etcdpp::net
