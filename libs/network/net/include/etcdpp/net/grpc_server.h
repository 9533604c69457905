#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/status.h>

namespace etcdpp::net {

enum class MethodKind { kUnary, kServerStream, kBidiStream };
/// The value of the metrics label grpc_type: "unary", "server_stream" or "bidi_stream".
std::string_view method_kind_name(MethodKind kind);

/// Answers a unary or server-streaming call. `message` is valid only until the handler returns, because it is usually in the
/// read buffer of the socket. Decode or copy what you keep.
using UnaryHandler = std::function<void(CallRef call, std::string_view message)>;
using StreamFactory = std::function<std::unique_ptr<GrpcStream>(GrpcCall& call)>;

/// A method that the server has.
struct GrpcMethod {
  std::string path;  // "/etcdserverpb.KV/Put"
  std::string service;
  std::string name;
  MethodKind kind = MethodKind::kUnary;
  unsigned index = 0;  // the position in the order of registration, for tables of an observer
  UnaryHandler unary;
  StreamFactory stream;
};

/// A slow unary call, for a log line.
struct SlowCall {
  const GrpcMethod& method;
  std::string_view peer;
  base::Duration elapsed;
  std::string_view request_head;  ///< the first bytes of the message
  std::size_t request_bytes;
  std::uint64_t response_bytes;
  std::int64_t item_count = 0;  ///< see GrpcCall::set_item_count()
};

/// Counts calls, for the metrics grpc_server_*. The functions run for each call, in several I/O threads at the same
/// time. They must be fast and thread-safe.
class GrpcObserver {
 public:
  virtual ~GrpcObserver() = default;
  virtual void on_started(const GrpcMethod& method, unsigned io_thread) = 0;
  /// `elapsed` is the time from the header of the request to finish() or the cancellation.
  virtual void on_handled(const GrpcMethod& method, StatusCode code, base::Duration elapsed, unsigned io_thread) = 0;
  virtual void on_received(const GrpcMethod& method, std::size_t message_bytes, unsigned io_thread) = 0;
  virtual void on_sent(const GrpcMethod& method, std::size_t message_bytes, unsigned io_thread) = 0;

  /// on_slow() is called for each unary call that took longer than `slow_after`. Set it before a listener starts.
  base::Duration slow_after = base::Duration::max();
  std::function<void(const SlowCall&)> on_slow;

  /// If this is set, it gets each call with its status, after on_handled(). Set it before a listener starts.
  std::function<void(const GrpcCall&, const Status&)> on_ended;
  /// The same, with all that on_slow() would get, however quick the call was.
  std::function<void(const GrpcCall&, const Status&, const SlowCall&, unsigned io_thread)> on_summary;
  /// The server ends a bidirectional stream, because it could not receive a message of it, or could not send one.
  enum class Direction { kReceive, kSend };
  virtual void on_stream_failed(const GrpcMethod& /*method*/, Direction /*direction*/) {}
};

/// Checks a call before its handler runs. For unary and server-streaming calls, this is when the message is complete;
/// for bidirectional ones, when the stream opens. A status other than OK ends the call.
using Interceptor = std::function<Status(GrpcCall& call)>;

/// The methods of the server, by their exact paths. Calls to unknown methods get UNIMPLEMENTED, with etcd's texts.
///
/// Threads: register everything before a listener starts. Afterwards, this object is read-only.
class GrpcServer {
 public:
  const GrpcMethod& unary(std::string path, UnaryHandler handler);
  const GrpcMethod& server_stream(std::string path, UnaryHandler handler);
  const GrpcMethod& bidi_stream(std::string path, StreamFactory factory);
  /// Interceptors run in the order in which they were added. The first one that refuses the call decides.
  void add_interceptor(Interceptor interceptor) { interceptors_.push_back(std::move(interceptor)); }
  void set_observer(GrpcObserver* observer) { observer_ = observer; }

  const GrpcMethod* find(std::string_view path) const;
  /// The status for a call to an unknown path. A server without any methods says that it does not serve gRPC.
  Status unknown(std::string_view path) const;
  Status intercept(GrpcCall& call) const;
  GrpcObserver* observer() const { return observer_; }
  const std::vector<std::unique_ptr<GrpcMethod>>& methods() const { return methods_; }

 private:
  GrpcMethod& add(std::string path, MethodKind kind);
  std::vector<std::unique_ptr<GrpcMethod>> methods_;
  std::unordered_map<std::string_view, const GrpcMethod*> by_path_;
  std::vector<Interceptor> interceptors_;
  GrpcObserver* observer_ = nullptr;
};

}  // namespace etcdpp::net
