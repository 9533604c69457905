#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include <etcdpp/base/guarded.h>
#include <etcdpp/state/applied_state.h>

namespace etcdpp::server {

/// Leads to the present AppliedState, for everybody who may not keep a reference, because a snapshot from another member
/// replaces the whole state.
///
/// Threads: any. A pointer keeps the old state alive with its memory and its file, so do not keep it for longer than a
/// request.
class PresentState {
 public:
  std::shared_ptr<AppliedState> get() const {
    const std::lock_guard lock(mutex_);
    return state_;
  }
  std::shared_ptr<backend::Backend> backend() const {
    auto state = get();
    backend::Backend* backend = state->backend.get();
    return {std::move(state), backend};
  }
  /// Returns the old one.
  std::shared_ptr<AppliedState> replace(std::shared_ptr<AppliedState> next) {
    const std::lock_guard lock(mutex_);
    return std::exchange(state_, std::move(next));
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<AppliedState> state_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
