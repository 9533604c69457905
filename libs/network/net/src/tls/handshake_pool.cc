#include "handshake_pool.h"

#include <pthread.h>

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

#include <etcdpp/base/processors.h>

namespace etcdpp::net {

std::shared_ptr<HandshakePool> HandshakePool::shared() {
  static std::mutex mutex;
  static std::weak_ptr<HandshakePool> known;
  const std::lock_guard lock(mutex);
  std::shared_ptr<HandshakePool> pool = known.lock();
  if (!pool) known = pool = std::make_shared<HandshakePool>(std::clamp(base::usable_processors() / 2, 1u, 4u));
  return pool;
}

HandshakePool::~HandshakePool() {
  std::vector<std::thread> threads;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    threads.swap(threads_);
  }
  has_steps_.notify_all();
  for (std::thread& thread : threads) thread.join();
}

void HandshakePool::start() {
  const std::lock_guard lock(mutex_);
  while (threads_.size() < most_threads_) {
    try {
      threads_.emplace_back([this, name = "tls-" + std::to_string(threads_.size())] {
        ::pthread_setname_np(::pthread_self(), name.c_str());
        work();
      });
    } catch (const std::system_error&) {
      return;
    }
  }
}

void HandshakePool::run(Step step) {
  start();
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
  const std::size_t first = last_was_urgent_ ? 2 : 0;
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
      const bool newest = !queue.front().begun && std::exchange(newest_next_, !newest_next_);
      const auto place = newest ? queue.end() - 1 : queue.begin();
      step = std::move(*place);
      queue.erase(place);
      last_was_urgent_ = step.urgent;
      running_.push_back(step.owner);
    }
    std::exchange(step.work, nullptr)();
    const std::lock_guard lock(mutex_);
    running_.erase(std::ranges::find(running_, step.owner));
    step_ended_.notify_all();
  }
}

}  // namespace etcdpp::net
