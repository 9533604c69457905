#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include <grpcpp/client_context.h>

#include <etcdpp/base/guarded.h>

namespace etcdpp::client {

/// Cancels a streaming call that waits too long for its next message. gRPC itself only limits a whole call.
/// Threads: one owner, and one of its own. The context must outlive it.
class StallWatch {
 public:
  using Instant = std::chrono::steady_clock::time_point;

  explicit StallWatch(grpc::ClientContext& context);

  /// The call is canceled at this time, unless this function is called again before. No time means no limit.
  void allow_until(std::optional<Instant> limit);
  /// Whether the call was canceled.
  bool stalled();

 private:
  void watch(const std::stop_token& stop);

  grpc::ClientContext& context_;
  std::mutex mutex_;
  std::condition_variable_any sleep_;
  std::optional<Instant> limit_ ETCDPP_GUARDED_BY(mutex_);
  bool stalled_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::jthread thread_;  // last, so that it ends first
};

}  // namespace etcdpp::client
