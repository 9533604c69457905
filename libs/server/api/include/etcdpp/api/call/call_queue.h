#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <utility>

#include <etcdpp/base/guarded.h>
#include <etcdpp/net/grpc_call.h>

namespace etcdpp::server {

/// Serves expensive calls one after the other. A call whose client has gone before its turn costs nothing.
///
/// Threads: push() and `serve` run in the thread of their call, next() in any.
/// Limit: above kMostWaiting, further calls are refused.
class CallQueue {
 public:
  using Serve = std::move_only_function<void(net::CallRef)>;
  static constexpr std::size_t kMostWaiting = 1000;

  /// `serve` must see to it that next() is called when the work is over.
  void push(net::CallRef call, Serve serve);
  void next();

 private:
  std::mutex mutex_;
  std::deque<std::pair<net::CallRef, Serve>> waiting_ ETCDPP_GUARDED_BY(mutex_);
  bool busy_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::server
