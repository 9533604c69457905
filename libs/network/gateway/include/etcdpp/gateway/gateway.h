#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::gateway {

class LongBodies;

/// etcd's JSON gateway: programs without gRPC call the methods of a GrpcServer with JSON over HTTP.
///
///     $ curl http://localhost:2379/v3/kv/put -d '{"key": "Zm9v", "value": "YmFy"}'
///     {"header":{"cluster_id":"…","member_id":"…","revision":"2","raft_term":"2"}}
///
/// Each request becomes a net::GrpcCall, and its JSON becomes the bytes of the protobuf message. So the handlers, the
/// interceptors and the observer of the GrpcServer see a call like any other, and each method exists only once. The
/// answer is converted to JSON as the client reads it, so a long list needs no more memory than over gRPC.
///
/// Paths, JSON, statuses and texts of errors are those of etcd 3.7. A path whose method the GrpcServer does not have
/// answers UNIMPLEMENTED. The body of a stream (Watch, LeaseKeepAlive) is a sequence of JSON values, and each message of
/// its answer is a line {"result": …}.
///
/// Each path also takes a WebSocket. Its messages are then the requests, and each line of the answer is a message.
///
/// Threads: add_to() before a listener starts. Afterwards, the object is read-only. It must outlive the listeners, and
/// the GrpcServer must outlive it. Long bodies are read in a thread of their own (`json`). The I/O threads must outlive stop().
class Gateway {
 public:
  /// `max_message` is the limit for the protobuf bytes of a request (net::Limits::max_receive_message).
  Gateway(const net::GrpcServer& server, std::size_t max_message);
  ~Gateway();
  /// Reads no more long bodies. Call this when the listeners have stopped.
  void stop();

  /// The largest HTTP body that the gateway needs for a message of `max_message` bytes: base64 makes it longer by a
  /// third.
  static std::size_t max_body(std::size_t max_message) { return max_message * 3 / 2; }

  /// As in etcd, a call does not have the identity of the client's certificate (net::GrpcCall::tls_peer()). After this
  /// function, it has if `may` says so of its request. Call it before add_to(). `may` runs in any I/O thread.
  void pass_on_certificates(std::function<bool(const net::HttpRequest&)> may) { passes_certificate_ = std::move(may); }

  /// Registers everything below /v3/ and /v3beta/.
  void add_to(net::HttpServer& http) const;

 private:
  void answer(net::HttpExchangePtr exchange, const std::string& path) const;

  const std::unique_ptr<LongBodies> long_bodies_;
  const net::GrpcServer& server_;
  const std::size_t max_message_;
  std::unordered_map<std::string, std::string> methods_;  // "/v3/kv/put" → "/etcdserverpb.KV/Put"
  std::function<bool(const net::HttpRequest&)> passes_certificate_;
};

}  // namespace etcdpp::gateway
