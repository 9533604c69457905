#include "handshake_pool.h"

#include <pthread.h>

#include <algorithm>
#include <string>
#include <utility>

namespace etcdpp::net {

std::shared_ptr<HandshakePool> HandshakePool::shared() {
  static std::mutex mutex;
  static std::weak_ptr<HandshakePool> known;
  const std::lock_guard lock(mutex);
  std::shared_ptr<HandshakePool> pool = known.lock();
  if (!pool) known = pool = std::make_shared<HandshakePool>();
  return pool;
}

HandshakePool::~HandshakePool() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  has_steps_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void HandshakePool::run(Step step) {
  std::call_once(started_, [this] {
    for (unsigned i = 0; i < std::clamp(std::thread::hardware_concurrency() / 2, 1u, 4u); ++i) {
      threads_.emplace_back([this, i] {
        ::pthread_setname_np(::pthread_self(), ("tls-" + std::to_string(i)).c_str());
        work();
      });
    }
  });
  {
    const std::lock_guard lock(mutex_);
    const std::size_t rank = (step.urgent ? 0 : 2) + (step.begun ? 0 : 1);
    queues_[rank].push_back(std::move(step));
  }
  has_steps_.notify_one();
}

void HandshakePool::forget(const void* owner) {
  std::unique_lock lock(mutex_);
  for (auto& queue : queues_) std::erase_if(queue, [owner](const Step& step) { return step.owner == owner; });
  step_ended_.wait(lock, [&]() ETCDPP_WITH_LOCK(mutex_) { return std::ranges::count(running_, owner) == 0; });
}

std::deque<HandshakePool::Step>* HandshakePool::next_queue() {
  const std::size_t first = steps_ % 4 == 3 ? 2 : 0;
  for (std::size_t i = 0; i < queues_.size(); ++i) {
    if (auto& queue = queues_[(first + i) % queues_.size()]; !queue.empty()) return &queue;
  }
  return nullptr;
}

void HandshakePool::work() {
  for (;;) {
    Step step{};
    {
      std::unique_lock lock(mutex_);
      has_steps_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return stopping_ || next_queue() != nullptr; });
      if (stopping_) return;
      std::deque<Step>& queue = *next_queue();
      step = std::move(queue.front());
      queue.pop_front();
      ++steps_;
      running_.push_back(step.owner);
    }
    std::exchange(step.work, nullptr)();
    const std::lock_guard lock(mutex_);
    running_.erase(std::ranges::find(running_, step.owner));
    step_ended_.notify_all();
  }
}

}  // namespace etcdpp::net
