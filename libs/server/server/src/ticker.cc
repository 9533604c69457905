#include "ticker.h"

#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>

namespace etcdpp::server {

TurnAlarm::TurnAlarm(net::IoThread& loop)
    : loop_(loop), timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)) {
  loop_.add_fd(timer_, EPOLLIN | EPOLLET, *this);
}

TurnAlarm::~TurnAlarm() {
  ::close(timer_);
}

void TurnAlarm::set(base::Instant when) {
  // Zero would stop the timer.
  const base::Duration wait = std::max(when - loop_.clock().now(), base::Duration(1));
  const auto seconds = std::chrono::floor<std::chrono::seconds>(wait);
  const itimerspec once{.it_interval = {}, .it_value = {seconds.count(), (wait - seconds).count()}};
  ::timerfd_settime(timer_, 0, &once, nullptr);
}

}  // namespace etcdpp::server
