#pragma once

#include <cstddef>
#include <functional>
#include <string_view>
#include <unordered_map>

#include <google/protobuf/message_lite.h>

#include <etcdpp/api/call/caller.h>
#include <etcdpp/base/result.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/state/waiters.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// A watch of a LocalClient. It ends when this object is destroyed, which must happen in the thread that has asked, and
/// may happen while a response is being handled.
class LocalWatch {
 public:
  LocalWatch() = default;
  LocalWatch(LocalWatch&&) = default;
  LocalWatch& operator=(LocalWatch&& other) noexcept;
  ~LocalWatch() { end(); }

 private:
  friend class LocalClient;
  explicit LocalWatch(net::CallRef call) : call_(std::move(call)) {}
  void end();
  net::CallRef call_;
};

/// Sends requests to this member from within its process. It is for services that consist of requests to others, as Lock
/// and Election do in etcd.
///
/// The requests reach the same functions as those of all other clients. So they pass the same checks (rights of `origin`,
/// validation, quota, sizes, limits), and get the same answers. status_of() turns an error into the status that another client would get.
///
/// Threads: the I/O threads. `done` runs once, in `home`, which must be the thread of the caller, and never during the
/// call. Limit: an answer above `max_answer` bytes is refused, as in other clients of gRPC. Ownership: the services must
/// outlive the requests.
class LocalClient {
 public:
  /// `server` must contain the services before the first request.
  LocalClient(const net::GrpcServer& server, std::size_t max_answer) : server_(server), max_answer_(max_answer) {}
  /// Call this for each I/O thread before the first request.
  void add_thread(net::IoThread& thread) { threads_[&thread] = &thread; }

  void range(const Origin& origin, const etcdserverpb::RangeRequest& request, net::Executor& home, Done<etcdserverpb::RangeResponse> done) const;
  void put(const Origin& origin, const etcdserverpb::PutRequest& request, net::Executor& home, Done<etcdserverpb::PutResponse> done) const;
  void delete_range(const Origin& origin, const etcdserverpb::DeleteRangeRequest& request, net::Executor& home, Done<etcdserverpb::DeleteRangeResponse> done) const;
  void txn(const Origin& origin, const etcdserverpb::TxnRequest& request, net::Executor& home, Done<etcdserverpb::TxnResponse> done) const;

  void grant_lease(const Origin& origin, const etcdserverpb::LeaseGrantRequest& request, net::Executor& home, Done<etcdserverpb::LeaseGrantResponse> done) const;

  /// `on_response` gets every response. The first one says that the watch exists. An error is the last one.
  using OnWatchResponse = std::move_only_function<void(base::Result<etcdserverpb::WatchResponse>)>;
  [[nodiscard]] LocalWatch watch(const Origin& origin, const etcdserverpb::WatchCreateRequest& request, net::Executor& home, OnWatchResponse on_response) const;

 private:
  template <typename Response>
  void ask(const Origin& origin, std::string_view method, const google::protobuf::MessageLite& request, net::Executor& home, Done<Response> done) const;

  const net::GrpcServer& server_;
  const std::size_t max_answer_;
  std::unordered_map<const net::Executor*, net::IoThread*> threads_;
};

}  // namespace etcdpp::server
