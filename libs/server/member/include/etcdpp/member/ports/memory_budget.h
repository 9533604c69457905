#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include <etcdpp/base/guarded.h>

namespace etcdpp::server {

/// Memory with a limit that several users share. A user that can work without it calls take(). Any other one calls
/// acquire(), and waits its turn. A request for more than the whole budget is granted when nobody else holds any.
///
/// A sorted list is held until its client has taken it. A client could block the others by not reading. So the holder
/// of a share checks from time to time whether others are waiting (wanted()), and then gives up a list that hardly
/// moves, because it can be made again.
///
/// Threads: any. A grant runs in the thread that returned the memory, or at once in the caller's thread. Limit: each
/// waiter is an open RPC, so the queue is bounded by the limit of RPCs. The budget must outlive its shares.
class MemoryBudget {
 public:
  explicit MemoryBudget(std::size_t bytes) : bytes_(bytes) {}

  /// A part of the budget. The destructor returns it.
  class Share {
   public:
    Share() = default;
    Share(Share&& other) noexcept : budget_(std::exchange(other.budget_, nullptr)), bytes_(other.bytes_) {}
    Share& operator=(Share&& other) noexcept {
      std::swap(budget_, other.budget_);
      std::swap(bytes_, other.bytes_);
      return *this;
    }
    ~Share() {
      if (budget_) budget_->give_back(bytes_);
    }
    explicit operator bool() const { return budget_ != nullptr; }

    /// Returns everything except `bytes`.
    void shrink(std::size_t bytes) {
      if (budget_ && bytes < bytes_) budget_->give_back(std::exchange(bytes_, bytes) - bytes);
    }

   private:
    friend class MemoryBudget;
    Share(MemoryBudget* budget, std::size_t bytes) : budget_(budget), bytes_(bytes) {}
    MemoryBudget* budget_ = nullptr;
    std::size_t bytes_ = 0;
  };
  using Granted = std::move_only_function<void(Share)>;

  /// Whether somebody is waiting.
  bool wanted() const {
    std::lock_guard lock(mutex_);
    return !waiting_.empty();
  }

  std::size_t left() const { return bytes_ - std::min(bytes_, taken_.load(std::memory_order_relaxed)); }
  /// The share is empty if there is not enough left. It never waits.
  Share take(std::size_t bytes) { return take_between(bytes, bytes); }
  /// The same for what exists already and cannot be smaller: it takes what is left, if that is anything.
  Share take_up_to(std::size_t bytes) { return take_between(1, bytes); }
  /// The share that acquire() would grant at once, or an empty one.
  Share try_acquire(std::size_t bytes) { return take(std::min(bytes, bytes_)); }
  void acquire(std::size_t bytes, Granted granted) {
    {
      std::lock_guard lock(mutex_);
      if (!waiting_.empty() || !fits(bytes)) {
        waiting_.push_back({bytes, std::move(granted)});
        return;
      }
      taken_ += bytes;
    }
    granted(Share(this, bytes));
  }

 private:
  struct Waiting {
    std::size_t bytes;
    Granted granted;
  };

  Share take_between(std::size_t min_bytes, std::size_t max_bytes) {
    std::lock_guard lock(mutex_);
    if (!waiting_.empty() || left() < min_bytes) return {};
    const std::size_t bytes = std::min(max_bytes, left());
    taken_ += bytes;
    return {this, bytes};
  }
  bool fits(std::size_t bytes) const ETCDPP_WITH_LOCK(mutex_) { return taken_ == 0 || taken_ + bytes <= bytes_; }
  void give_back(std::size_t bytes) {
    std::vector<Waiting> ready;
    {
      std::lock_guard lock(mutex_);
      taken_ -= bytes;
      while (!waiting_.empty() && fits(waiting_.front().bytes)) {
        taken_ += waiting_.front().bytes;
        ready.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
      }
    }
    for (Waiting& next : ready) next.granted(Share(this, next.bytes));
  }

  const std::size_t bytes_;
  mutable std::mutex mutex_;
  std::atomic<std::size_t> taken_{0};  // it changes only under the mutex
  std::deque<Waiting> waiting_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
