#include "stall_watch.h"

namespace etcdpp::client {

StallWatch::StallWatch(grpc::ClientContext& context)
    : context_(context), thread_([this](const std::stop_token& stop) { watch(stop); }) {}

void StallWatch::allow_until(std::optional<Instant> limit) {
  const std::lock_guard lock(mutex_);
  limit_ = limit;
}

bool StallWatch::stalled() {
  const std::lock_guard lock(mutex_);
  return stalled_;
}

void StallWatch::watch(const std::stop_token& stop) {
  // The limit changes with every message, so looking from time to time costs less than being woken.
  constexpr std::chrono::milliseconds kLook{100};
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested() && !stalled_) {
    sleep_.wait_for(lock, stop, kLook, [] { return false; });
    stalled_ = limit_ && std::chrono::steady_clock::now() >= *limit_;
  }
  if (stalled_) context_.TryCancel();
}

}  // namespace etcdpp::client
