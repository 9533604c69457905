#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/shared_piece.h>

namespace etcdpp::net {

/// Times of outgoing connections. A time of 0 means without limit.
struct ClientTimeouts {
  /// For the lookup of the name and the connection together.
  base::Duration connect = std::chrono::seconds(2);
  /// The longest time without any byte of the response. It begins when the request has been sent as a whole, and does not run
  /// while reading is paused.
  base::Duration read = std::chrono::seconds(5);
  /// The longest time in which the socket accepts nothing, although there is something to send.
  base::Duration write = std::chrono::seconds(5);
};

/// A request to another server.
struct OutgoingRequest {
  std::string method = "GET";
  std::string target = "/";
  HttpHeaders headers{};  ///< Host, Content-Length and Transfer-Encoding are added.
  /// The complete body, unless `streamed` is set: first `body`, then `shared`, which is not copied.
  std::string body{};
  std::vector<SharedPiece> shared{};
  /// The body is sent in chunks by HttpClientCall::write(), and has no length.
  bool streamed = false;
  /// The server must not get the request twice. It may then fail because of a kept connection that the server has just closed.
  bool once = false;
  ClientTimeouts timeouts{};
};

/// Gets the response to a request. All functions run in the thread of the client, and never during HttpClient::send(). One of
/// on_end() and on_failed() is the last one. The call may be destroyed within any of them.
class HttpClientHandler {
 public:
  virtual ~HttpClientHandler() = default;
  /// The head of the response. A response may come before the request has been sent as a whole.
  virtual void on_head(unsigned status, const HttpHeaders& headers) = 0;
  /// The next bytes of the body, which may never end. They are valid only during the call.
  virtual void on_body(std::string_view bytes) = 0;
  virtual void on_end() = 0;
  /// The connection could not be made, was lost, or was too slow, or the response is malformed. `why` is for a log line:
  /// "connect: connection refused" (HttpClient::kRefused).
  virtual void on_failed(const std::string& why) = 0;
  /// The socket has accepted something, and pending_bytes() is at most HttpClient::kLowWater now.
  virtual void on_writable() {}
};

/// A request on its way. If it is destroyed before the end, the connection is closed, and the handler is not called any
/// more. Threads: that of the client.
class HttpClientCall {
 public:
  virtual ~HttpClientCall() = default;
  /// These functions send a streamed body. They can be called at once after send(). What is written in one turn of the thread
  /// leaves together.
  virtual void write(std::string_view bytes) = 0;
  virtual void write(SharedPiece piece) = 0;
  virtual void end() = 0;
  /// What was written, and has not been accepted by the socket. To limit the memory, write more only while this is small, and
  /// continue at on_writable().
  virtual std::size_t pending_bytes() const = 0;
  /// While this is true, no more bytes of the response are read.
  virtual void pause_reading(bool paused) = 0;
};

/// Sends HTTP/1.1 requests to other servers, in one I/O thread. Connections are kept for the next request to the same address,
/// unless the server says otherwise. IoThread::pause_reading() does not concern them.
///
/// The server may close a kept connection at any time, also while the next request is on its way. If nothing of a response has
/// come then, the request is sent once more, over a new connection. So the server may get it twice, unless OutgoingRequest::once is
/// set. A streamed request always has a new connection.
///
/// Threads: everything in `thread`. Only the constructor and the destructors may also run while the thread does not. Ownership:
/// the handler must outlive the call, the client all calls, and the thread the client. Limit: kMostIdle connections are kept for
/// each address, for kIdleTime.
class HttpClient {
 public:
  /// What on_failed() gets if nobody listens at the address.
  static constexpr std::string_view kRefused = "connect: connection refused";
  static constexpr std::size_t kLowWater = 64 * 1024;
  static constexpr std::size_t kMostIdle = 8;
  static constexpr base::Duration kIdleTime = std::chrono::seconds(4);

  explicit HttpClient(IoThread& thread);
  ~HttpClient();

  /// `url` is "http://host:port" or "unix://path". The host may be a name, which is looked up without blocking the thread. A bad URL or header
  /// is told to on_failed(), too.
  std::unique_ptr<HttpClientCall> send(const std::string& url, OutgoingRequest request, HttpClientHandler& handler);

 private:
  class Call;
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace etcdpp::net
