#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/net/executor.h>
#include <etcdpp/net/shared_piece.h>
#include <etcdpp/net/tls_peer.h>

namespace etcdpp::net {

class HttpUpload;

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

/// A request with its complete body. It came over HTTP/1.1, or over HTTP/2 with a content-type that is not gRPC's.
/// The case of header names does not matter. Over HTTP/2, the header "host" has the value of ":authority".
struct HttpRequest {
  std::string method;   // "GET"
  std::string target;   // "/health?serializable=true", as sent
  std::string path;     // the part before '?', percent-decoded
  std::string query;    // the part after '?', as it was sent
  HttpHeaders headers;
  std::string body;
  std::string peer;     // "127.0.0.1:51234"
  std::shared_ptr<const TlsPeer> tls{};  // null without TLS
  std::uint64_t connection_id = 0;       // see GrpcCall::connection_id()

  /// The first value of this header, or empty.
  std::string_view header(std::string_view name) const;
  /// All values of a query parameter in order, percent-decoded.
  std::vector<std::string> query_values(std::string_view name) const;
  /// Whether the client accepts a response that is compressed with gzip.
  bool accepts_gzip() const;
  /// Whether a header with this name lists `token`, in any case: "Connection: keep-alive, Upgrade".
  bool lists(std::string_view name, std::string_view token) const;
  /// Whether the client asks to go on in WebSocket (RFC 6455).
  bool asks_for_websocket() const { return lists("connection", "upgrade") && lists("upgrade", "websocket"); }
};

struct HttpResponse {
  unsigned status = 200;
  HttpHeaders headers;            // Content-Length, Date and Connection are added
  std::string body;
  base::SharedBytes shared_body;  // follows `body`; many responses can share these bytes

  static HttpResponse text(unsigned status, std::string body);
  static HttpResponse json(unsigned status, std::string body);
};

/// etcd's response to a request whose method is not `allowed`.
HttpResponse method_not_allowed(std::string_view allowed = "GET");

/// Answers one request, once. Call respond() for a complete response. Or call begin(), write() several times, and end(),
/// for a response of unknown length.
///
/// In the daemon, an exchange belongs to an HTTP/1.x connection or to an HTTP/2 stream. The handlers see no difference.
/// If a client reads nothing of its response for Limits::write_timeout, the connection or the stream ends.
///
/// Threads: you can move it to any thread together with the work, but use it only in the thread of executor(). If it is
/// destroyed without an answer, the client gets status 500. If the client has gone, everything that is sent is
/// discarded.
class HttpExchange {
 public:
  virtual ~HttpExchange() = default;
  virtual const HttpRequest& request() const = 0;
  /// Moves the request out of the exchange, so that the exchange does not hold its memory during a long answer.
  /// Afterwards, request() may be empty.
  virtual HttpRequest take_request() { return request(); }
  virtual Executor& executor() const = 0;
  virtual void respond(HttpResponse response) = 0;

  /// Begins a streamed response. To limit the memory, write more only while pending_send_bytes() is small, and continue
  /// when the callback of set_on_writable() runs.
  virtual void begin(unsigned status, HttpHeaders headers) = 0;
  virtual void write(std::string_view bytes) = 0;
  /// Over HTTP/1.1, these bytes go to the socket without being copied.
  virtual void write(SharedPiece piece) = 0;
  virtual void end() = 0;
  /// Continues an upload after HttpUpload::on_piece() has returned false.
  virtual void resume_upload() {}
  /// The number of written bytes that the client's windows and the socket have not accepted yet.
  virtual std::size_t pending_send_bytes() const = 0;
  virtual void set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) = 0;
  /// `callback` runs once, in the thread of the executor, if the client disconnects before the response is complete.
  virtual void set_on_closed(std::move_only_function<void()> callback) = 0;
  virtual bool closed() const = 0;
  /// `callback` runs once, in the thread of the executor, if the listener is about to close the connection before the
  /// response is complete. It can still complete the response. Otherwise, the client counts as disconnected.
  virtual void set_on_shutdown(std::move_only_function<void()> /*callback*/) {}
  /// An HTTP/1.x client that has closed its connection looks like one that has only ended its sending side, and that one
  /// still gets its response. After this call, both count as disconnected. It is for requests that wait without a limit.
  virtual void close_at_end_of_input() {}
  /// Answers with status 101 and these headers, and hands the connection over to another protocol. From the next turn on,
  /// `reader` gets all bytes of the client; its on_end() is never called. write() sends bytes as they are, and end() closes
  /// the connection. Only HTTP/1.1 can do this. Otherwise, nothing is sent, and the result is false.
  virtual bool switch_protocols(const HttpHeaders& headers, std::unique_ptr<HttpUpload> reader);
  /// What can be wrong with a message of that other protocol.
  enum class Fault { kMalformed, kTooLarge, kTooSlow, kNoMemory };
  /// Call this before end() if a fault is the reason. The listener logs and counts it, as for its own guards.
  virtual void report_fault(Fault /*fault*/) {}
};

/// Destroys an exchange in its own thread, whichever thread holds it.
struct HttpExchangeRelease {
  void operator()(HttpExchange* exchange) const;
};
using HttpExchangePtr = std::unique_ptr<HttpExchange, HttpExchangeRelease>;

using HttpHandler = std::function<void(HttpExchangePtr exchange)>;

/// Receives in pieces a request body that is too large to keep in memory. All functions run in the thread of the
/// exchange. The object is destroyed when the body ends, or when the client has gone.
class HttpUpload {
 public:
  virtual ~HttpUpload() = default;
  /// The next bytes. They are valid only during the call. Return false if no more should come for now: then call
  /// HttpExchange::resume_upload() later.
  virtual bool on_piece(std::string_view bytes) = 0;
  /// The body is complete.
  virtual void on_end() = 0;
};
/// Begins an upload. The exchange's request has no body. The handler may answer at any time. If it answers before the body ends,
/// or returns null, the rest of the body is dropped and the connection ends. A handler that returns null must still answer.
using HttpUploadHandler = std::function<std::unique_ptr<HttpUpload>(HttpExchangePtr exchange)>;
/// Checks a request before its handler runs. If it returns a response, that ends the request.
using HttpInterceptor = std::function<std::optional<HttpResponse>(const HttpRequest& request)>;
/// Returns the headers that every response to this request gets in addition.
using HttpHeaderSource = std::function<HttpHeaders(const HttpRequest& request)>;

/// The handlers for requests other than gRPC, by exact path, or by the longest prefix that ends in '/'. Unknown
/// paths get 404 "404 page not found". The handler checks the method itself.
///
/// Threads: register everything before a listener starts. Afterwards, this object is read-only.
class HttpServer {
 public:
  void handle(std::string path, HttpHandler handler);
  /// Registers a handler for bodies of any size. It works only over HTTP/1.1, where it takes precedence over other handlers of the path.
  void handle_upload(std::string path, HttpUploadHandler handler);
  /// These headers come before those of the handlers, also for 404 and for responses of the interceptor.
  void set_common_headers(HttpHeaderSource source) { common_headers_ = std::move(source); }
  HttpHeaders common_headers(const HttpRequest& request) const { return common_headers_ ? common_headers_(request) : HttpHeaders(); }
  /// The interceptor runs before every handler, and also for unknown paths.
  void set_interceptor(HttpInterceptor interceptor) { interceptor_ = std::move(interceptor); }
  /// Passes the request to the interceptor, and then to the handler of its path. The HTTP/1.1 and HTTP/2 code calls this.
  void answer(HttpExchangePtr exchange) const;
  bool takes_uploads() const { return !uploads_.empty(); }
  /// The handler for uploads to this path, or null.
  const HttpUploadHandler* find_upload(std::string_view path) const;
  /// Passes an upload to the interceptor, and then to `handler`. The result is null if either of them refuses the upload.
  std::unique_ptr<HttpUpload> begin_upload(const HttpUploadHandler& handler, HttpExchangePtr exchange) const;
  /// The handler of this path, or one that answers 404. answer() also asks the interceptor.
  const HttpHandler& find(std::string_view path) const;

  [[deprecated("use set_common_headers()")]] void add_common_header(std::string name, std::string value) {
    common_headers_ = [before = std::move(common_headers_), header = std::pair(std::move(name), std::move(value))](const HttpRequest& request) {
      HttpHeaders headers = before ? before(request) : HttpHeaders();
      headers.push_back(header);
      return headers;
    };
  }
  [[deprecated("pass the request")]] HttpHeaders common_headers() const { return common_headers(HttpRequest()); }

 private:
  HttpInterceptor interceptor_;
  HttpHeaderSource common_headers_;
  std::vector<std::pair<std::string, HttpHandler>> exact_;
  std::vector<std::pair<std::string, HttpHandler>> prefixes_;  // the longest prefix comes first
  std::vector<std::pair<std::string, HttpUploadHandler>> uploads_;
};

}  // namespace etcdpp::net
