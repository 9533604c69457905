#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/connect_fault.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/shared_piece.h>

namespace etcdpp::net {

class Tls;

/// The timeouts of outgoing connections. 0 means no limit.
struct ClientTimeouts {
  /// The longest time for looking up the host name and connecting, taken together.
  base::Duration connect = std::chrono::seconds(2);
  /// The longest time without any byte of the response. It begins when the request has been sent as a whole, and does not run
  /// while reading is paused. A TLS handshake may take as long, but at most 10 s.
  base::Duration read = std::chrono::seconds(5);
  /// The longest time in which the socket accepts nothing, although there is something to send.
  base::Duration write = std::chrono::seconds(5);
};

/// An HTTP proxy that opens tunnels with CONNECT (RFC 9110). TLS runs through the tunnel, up to the server. The proxy has
/// ClientTimeouts::connect to accept the connection, and 10 s to open the tunnel.
struct HttpsProxy {
  /// A name, or an IP address without brackets.
  std::string host;
  std::uint16_t port = 0;
  /// "USER:PASSWORD" for basic authentication, or empty.
  std::string login{};
};

/// A request to another server.
struct OutgoingRequest {
  std::string method = "GET";
  std::string target = "/";
  HttpHeaders headers{};  ///< Content-Length and Transfer-Encoding are added, and Host unless it is here.
  /// The complete body, unless `streamed` is set: first `body`, then `shared`, which is not copied.
  std::string body{};
  std::vector<SharedPiece> shared{};
  /// The body is sent in chunks by HttpClientCall::write(), and has no length.
  bool streamed = false;
  /// If set, the request is never sent twice. It may then fail because the server has just closed an idle connection.
  bool once = false;
  ClientTimeouts timeouts{};
  /// Only a request to an https URL goes through the proxy.
  std::optional<HttpsProxy> proxy{};
};

/// Gets the response to a request. All functions run in the thread of the client, and never during HttpClient::send().
/// The last one to run is on_end() or on_failed(). Any of them may destroy the HttpClientCall.
class HttpClientHandler {
 public:
  virtual ~HttpClientHandler() = default;
  /// The head of the response. A response may come before the request has been sent as a whole.
  virtual void on_head(unsigned status, const HttpHeaders& headers) = 0;
  /// The next bytes of the body, which may be endless. They are valid only until this function returns.
  virtual void on_body(std::string_view bytes) = 0;
  virtual void on_end() = 0;
  /// The connection could not be made, was lost, or was too slow, or the response is malformed. `why` is for a log line:
  /// "connect: connection refused" (HttpClient::kRefused).
  virtual void on_failed(const std::string& why) = 0;
  /// The socket has accepted something, and pending_bytes() is at most HttpClient::kLowWater now.
  virtual void on_writable() {}
};

/// A request in progress. If it is destroyed before the response ends, the connection is closed, and the handler is not
/// called any more. Threads: only the thread of the HttpClient.
class HttpClientCall {
 public:
  virtual ~HttpClientCall() = default;
  /// These functions send a streamed body. They can be called right after send(). All bytes that are written in one
  /// turn of the thread are sent together.
  virtual void write(std::string_view bytes) = 0;
  virtual void write(SharedPiece piece) = 0;
  virtual void end() = 0;
  /// The number of written bytes that the socket has not accepted yet. To limit the memory, write more only while this
  /// is small, and continue at on_writable().
  virtual std::size_t pending_bytes() const = 0;
  /// While this is true, no more bytes of the response are read.
  virtual void pause_reading(bool paused) = 0;
  /// The cause of the failure, from the call of on_failed() on.
  virtual ConnectFault fault() const { return ConnectFault::kOther; }
};

/// Sends HTTP/1.1 requests to other servers, in one I/O thread. Connections are kept for the next request to the same address,
/// unless the server says otherwise. IoThread::pause_reading() does not affect these connections.
///
/// The server may close a kept connection at any time, also while the next request is on its way. If nothing of a response has
/// come then, the request is sent once more, over a new connection. So the server may get it twice, unless OutgoingRequest::once is
/// set. A streamed request always has a new connection.
///
/// Threads: call everything in `thread`. The constructor and the destructors may also be called while that thread is
/// not running. Ownership: a handler must outlive its call, the client must outlive all calls, and the thread must
/// outlive the client. Limit: at most kMostIdle idle connections are kept for each address, each for kIdleTime,
/// or for kIdleTimeWithTls, because a handshake is expensive.
class HttpClient {
 public:
  /// What on_failed() gets if nobody listens at the address.
  static constexpr std::string_view kRefused = "connect: connection refused";
  /// What on_failed() gets if TLS has failed begins with this. The rest names the cause.
  static constexpr std::string_view kTlsFailed = "TLS failed: ";
  static constexpr std::size_t kLowWater = 64 * 1024;
  static constexpr std::size_t kMostIdle = 8;
  static constexpr base::Duration kIdleTime = std::chrono::seconds(4);
  static constexpr base::Duration kIdleTimeWithTls = std::chrono::seconds(30);

  explicit HttpClient(IoThread& thread);
  /// This client can reach https and unixs URLs too, unless `tls` is null. It offers no protocol by ALPN.
  HttpClient(IoThread& thread, std::shared_ptr<Tls> tls);
  ~HttpClient();

  /// Keeps up to this many idle connections for each address, instead of kMostIdle.
  void keep_idle(std::size_t most);
  /// Makes new connections from this IP address of the machine. If it is empty, and for servers with the other version of IP, the
  /// system chooses.
  void connect_from(std::string source_address);

  /// `url` is "http://host:port" or "unix://path", or the same with https or unixs. The host may be a name, which is looked
  /// up without blocking the thread. Over unixs://name:1, the certificate must have that name, and over other paths
  /// "localhost". A bad URL or header is reported through on_failed(), like any other error.
  std::unique_ptr<HttpClientCall> send(const std::string& url, OutgoingRequest request, HttpClientHandler& handler);

 private:
  class Call;
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace etcdpp::net
