#include "long_bodies.h"

#include <pthread.h>

#include <system_error>
#include <utility>
#include <vector>

namespace etcdpp::gateway {

bool LongBodies::reserve(std::size_t bytes) {
  if (bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= kMostBytes) return true;
  bytes_.fetch_sub(bytes, std::memory_order_relaxed);
  return false;
}

void LongBodies::run(std::size_t bytes, std::move_only_function<void()> work) {
  const std::lock_guard lock(mutex_);
  if (mailbox_.closed()) return;
  try {
    if (!thread_.joinable()) thread_ = std::thread([this] { loop(); });
  } catch (const std::system_error&) {
    // The process may not have another thread, so the caller does the work.
    work();
    bytes_.fetch_sub(bytes, std::memory_order_relaxed);
    return;
  }
  mailbox_.push_always({bytes, std::move(work)});
}

void LongBodies::loop() {
  pthread_setname_np(pthread_self(), "json");
  for (std::vector<Body> bodies; !mailbox_.closed(); mailbox_.wait()) {
    mailbox_.take(bodies);
    for (Body& body : bodies) {
      if (!mailbox_.closed()) body.work();
      body.work = {};
      bytes_.fetch_sub(body.bytes, std::memory_order_relaxed);
    }
  }
}

void LongBodies::stop() {
  std::thread thread;
  {
    const std::lock_guard lock(mutex_);
    mailbox_.close();
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
  std::vector<Body> dropped;
  mailbox_.take(dropped);
}

}  // namespace etcdpp::gateway
