#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string_view>
#include <unordered_set>

#include <etcdpp/api/call/gate.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/net/grpc_server.h>

namespace etcdpp::server {

/// grpc.health.v1.Health: whether this server is serving. There is a status only for the server as a whole ("").
///
/// Threads: set_serving(), set_room() and give_up() from any thread. Calls run in their own I/O threads. Limit: a watching stream has at most one
/// message that its client has not read. Later changes are sent after that.
class HealthService {
 public:
  explicit HealthService(base::Logger& logger) : logger_(logger) {}
  ~HealthService();
  void add_methods(Gate& gate);

  /// `reason` is for the log. It is used only if `serving` is false.
  void set_serving(bool serving, std::string_view reason = {});
  /// While `ready` is false because of a full disk, the server does not serve, whatever set_serving() says.
  void set_room(bool ready);
  /// Like set_serving(false), but for good.
  void give_up(std::string_view reason);

 private:
  class Stream;
  void announce(std::string_view reason);
  void check(net::GrpcCall& call, std::string_view message);
  void list(net::GrpcCall& call);
  void watch(net::GrpcCall& call, std::string_view message);

  base::Logger& logger_;
  std::atomic<bool> serving_{true};
  bool wants_to_serve_ ETCDPP_GUARDED_BY(mutex_) = true;
  bool has_room_ ETCDPP_GUARDED_BY(mutex_) = true;
  bool given_up_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::mutex mutex_;
  std::unordered_set<std::shared_ptr<Stream>> streams_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::server
