#include <etcdpp/api/call/call_queue.h>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

void CallQueue::push(net::CallRef call, Serve serve) {
  bool idle = false;
  {
    const std::lock_guard lock(mutex_);
    idle = !std::exchange(busy_, true);
    if (!idle && waiting_.size() < kMostWaiting) return waiting_.push_back({std::move(call), std::move(serve)});
  }
  if (idle) serve(std::move(call));
  else call->finish(status_of(base::Error(Errc::kTooManyRequests)));
}

void CallQueue::next() {
  std::pair<net::CallRef, Serve> first;
  {
    const std::lock_guard lock(mutex_);
    busy_ = !waiting_.empty();
    if (!busy_) return;
    first = std::move(waiting_.front());
    waiting_.pop_front();
  }
  // Only the thread of a call knows whether its client still waits.
  net::Executor& home = first.first->executor();
  home.post([this, call = std::move(first.first), serve = std::move(first.second)]() mutable {
    if (call->done()) next();
    else serve(std::move(call));
  });
}

}  // namespace etcdpp::server
