#pragma once

#include <mutex>

#include <etcdpp/lease/lessor.h>

namespace etcdpp::server {

/// The lessor of the present AppliedState, for the apply loop and the task loop. Each call through `->` holds a mutex until
/// the end of its expression:
///
///     if (lessor->exists(id)) …
///
/// Only apply adds and removes leases and attachments, so what apply has asked stays true for it between two calls. All
/// calls are short; long lists and long revocations are taken in slices. Threads: any.
class SharedLessor {
 public:
  class Access {
   public:
    Access(std::recursive_mutex& mutex, lease::Lessor* const& lessor) : lock_(mutex), lessor_(lessor) {}
    lease::Lessor* operator->() { return lessor_; }

   private:
    std::lock_guard<std::recursive_mutex> lock_;
    lease::Lessor* lessor_;
  };
  /// Call use() before this.
  Access operator->() { return Access(mutex_, present_); }
  /// The same for a certain lessor, which need not be the present one yet.
  Access lock(lease::Lessor* const& lessor) { return Access(mutex_, lessor); }

  /// From now on, `lessor` is the present one. It must live until there is another one.
  void use(lease::Lessor& lessor) {
    const std::lock_guard lock(mutex_);
    present_ = &lessor;
  }

 private:
  std::recursive_mutex mutex_;  // because an argument of a call may contain another call
  lease::Lessor* present_ = nullptr;
};

}  // namespace etcdpp::server
