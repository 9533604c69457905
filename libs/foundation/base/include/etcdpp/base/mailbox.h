#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::base {

/// A bounded queue that carries items to a loop. Many threads send; one receiver takes all waiting items at once.
///
/// Threads: only the receiver calls take(), wait() and wait_until(); any thread may call the other functions.
/// Bound: the sum of the costs of the waiting items (their bytes, or 1 for each). When the mailbox is full, try_push()
/// returns false and the sender decides what to do; nothing is dropped silently. The receiver sleeps only if the queue
/// is empty, so senders do not pay for waking a busy receiver. In the simulator nobody sleeps: the loop's step() calls
/// take().
template <typename T>
class Mailbox {
 public:
  explicit Mailbox(std::size_t capacity_cost) : capacity_(capacity_cost) {}

  /// For a receiver that does not sleep in wait(): each sender calls `wake` after it has added an item, without a lock.
  /// Call this before anything is sent.
  void wake_with(std::function<void()> wake) { wake_receiver_ = std::move(wake); }

  /// Returns false if the mailbox is closed or `cost` does not fit. An empty mailbox accepts an item of any cost.
  bool try_push(T item, std::size_t cost = 1) {
    bool wake;
    {
      std::lock_guard lock(mutex_);
      if (closed_ || (cost_ != 0 && cost_ + cost > capacity_)) return false;
      cost_ += cost;
      items_.push_back(std::move(item));
      wake = std::exchange(sleeping_, false);
    }
    if (wake) ready_.notify_one();
    if (wake_receiver_) wake_receiver_();
    return true;
  }

  /// Ignores the bound. This is for items that must not be lost, such as acknowledgements that make room in another
  /// queue.
  void push_always(T item) {
    bool wake;
    {
      std::lock_guard lock(mutex_);
      items_.push_back(std::move(item));
      wake = std::exchange(sleeping_, false);
    }
    if (wake) ready_.notify_one();
    if (wake_receiver_) wake_receiver_();
  }

  /// Clears `out`, and moves all items into it in order. Returns true if there were any.
  bool take(std::vector<T>& out) {
    out.clear();
    std::lock_guard lock(mutex_);
    if (items_.empty()) return false;
    out.swap(items_);
    cost_ = 0;
    return true;
  }

  /// Sleeps until there is an item, until wake() is called, or until the time `until`.
  void wait_until(Instant until) {
    std::unique_lock lock(mutex_);
    if (!items_.empty() || closed_ || std::exchange(woken_, false)) return;
    sleeping_ = true;
    ready_.wait_until(lock, until, [&]() ETCDPP_WITH_LOCK(mutex_) { return !sleeping_; });
    sleeping_ = false;
    woken_ = false;
  }
  void wait() {
    std::unique_lock lock(mutex_);
    if (!items_.empty() || closed_ || std::exchange(woken_, false)) return;
    sleeping_ = true;
    ready_.wait(lock, [&]() ETCDPP_WITH_LOCK(mutex_) { return !sleeping_; });
    woken_ = false;
  }

  void wake() {
    {
      std::lock_guard lock(mutex_);
      woken_ = true;
      sleeping_ = false;
    }
    ready_.notify_one();
  }

  /// Refuses further items. The receiver wakes and takes what is left.
  void close() {
    {
      std::lock_guard lock(mutex_);
      closed_ = true;
      sleeping_ = false;
    }
    ready_.notify_all();
  }
  bool closed() const {
    std::lock_guard lock(mutex_);
    return closed_;
  }
  bool empty() const {
    std::lock_guard lock(mutex_);
    return items_.empty();
  }
  /// The sum of the costs of the waiting items.
  std::size_t cost() const {
    std::lock_guard lock(mutex_);
    return cost_;
  }

 private:
  const std::size_t capacity_;
  std::function<void()> wake_receiver_;
  mutable std::mutex mutex_;
  std::condition_variable ready_;
  std::vector<T> items_ ETCDPP_GUARDED_BY(mutex_);
  std::size_t cost_ ETCDPP_GUARDED_BY(mutex_) = 0;
  bool sleeping_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool woken_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool closed_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::base
