#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <utility>

namespace etcdpp::server {

/// Memory with a limit that several users share. Nobody waits for it: a user that gets none works without it.
///
/// Threads: any. The budget must outlive its shares.
class ByteBudget {
 public:
  explicit ByteBudget(std::size_t bytes) : left_(bytes) {}

  /// The memory that was taken. The destructor returns it.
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
      if (budget_) budget_->left_.fetch_add(bytes_, std::memory_order_relaxed);
    }
    explicit operator bool() const { return budget_ != nullptr; }

   private:
    friend class ByteBudget;
    Share(ByteBudget* budget, std::size_t bytes) : budget_(budget), bytes_(bytes) {}
    ByteBudget* budget_ = nullptr;
    std::size_t bytes_ = 0;
  };

  std::size_t left() const { return left_.load(std::memory_order_relaxed); }
  /// The share is empty if there is not enough left.
  Share take(std::size_t bytes) {
    std::size_t left = left_.load(std::memory_order_relaxed);
    while (bytes <= left)
      if (left_.compare_exchange_weak(left, left - bytes, std::memory_order_relaxed)) return {this, bytes};
    return {};
  }
  /// The same for what exists already and cannot be smaller: it takes what is left, and the share is empty if that is nothing.
  Share take_up_to(std::size_t bytes) {
    std::size_t left = left_.load(std::memory_order_relaxed);
    while (left > 0) {
      const std::size_t taken = std::min(bytes, left);
      if (left_.compare_exchange_weak(left, left - taken, std::memory_order_relaxed)) return {this, taken};
    }
    return {};
  }

 private:
  std::atomic<std::size_t> left_;
};

}  // namespace etcdpp::server
