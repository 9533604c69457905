#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/net/executor.h>
#include <etcdpp/net/shared_piece.h>
#include <etcdpp/net/status.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/net/tls_peer.h>

namespace etcdpp::net {

struct GrpcMethod;
class CallRef;

/// Why a call has ended before its handler finished it.
enum class CancelReason {
  kClientCancelled,   // the client has sent RST_STREAM
  kDisconnected,      // the connection has ended
  kDeadlineExceeded,  // grpc-timeout has passed, and the client has been told
  kShutdown,          // the server was stopped
  kBadMessage,        // a message was too large, incomplete or malformed, and the client has been told
};

/// Produces a large message in pieces, while the flow-control window of the client has room.
class MessageProducer {
 public:
  virtual ~MessageProducer() = default;
  /// Writes at most `room` bytes to `out`, and returns their number. 0 means that nothing is ready. Call
  /// GrpcCall::resume_producer when there is something; produce() is then called again. An error ends the call as
  /// GrpcCall::abort() does, because the message can no longer reach its announced length.
  ///
  /// This runs in the call's thread, in the write phase. It must not use any function of the GrpcCall.
  virtual std::expected<std::size_t, Status> produce(char* out, std::size_t room) = 0;
  /// The bytes of memory that the producer holds while it waits for the client to read.
  virtual std::size_t held_bytes() const { return 64 * 1024; }
};

/// A gRPC call on the server's side: the data that the client sent with it, and the functions to answer it.
///
/// A call belongs to its executor, which is the I/O thread of the connection. Use all these functions only in that
/// thread. To answer from another thread, move a CallRef along with the work, and post a task to executor(). One task
/// can answer many calls, and all these answers leave with one write per connection at the end of the turn.
///
/// A cancelled call remains valid until the last CallRef is gone, and everything that is sent to it is discarded. So a
/// handler can ignore the cancellation, or find out about it with set_on_cancelled() or cancelled().
///
/// Order: any number of send_*() calls, and then one finish(). The messages of a call keep their order. The headers are
/// sent with the first message. If nothing was sent before finish(), the response is trailers-only.
///
/// In the daemon, a call is an HTTP/2 stream. The class is abstract, so that a gateway or a test can implement it
/// differently.
class GrpcCall {
 public:
  // These functions are about the request.

  virtual const GrpcMethod& method() const = 0;
  /// The first value of a request header, as it was sent. The name must be in lower case. If the header is absent,
  /// data() is nullptr.
  virtual std::string_view metadata(std::string_view key) const = 0;
  virtual void visit_metadata(const std::function<void(std::string_view key, std::string_view value)>& visit) const = 0;
  /// The decoded first value of a "-bin" header, with or without base64 padding. Empty if the header is absent or
  /// malformed.
  std::optional<std::string> binary_metadata(std::string_view key) const;
  /// The address of the client: "127.0.0.1:51234", "[::1]:51234", or "@" on a unix socket. It is valid as long as the
  /// call.
  virtual std::string_view peer() const = 0;
  /// Identifies the client's connection within this process. An id is never reused. 0 means that there is no connection.
  virtual std::uint64_t connection_id() const { return 0; }
  /// Null unless the call has come over its own connection with TLS. A call of the JSON gateway has the identity of a
  /// certificate only by Gateway::pass_on_certificates(). The result is valid as long as the call.
  virtual const TlsPeer* tls_peer() const { return nullptr; }
  /// The same for a log, which also wants to know it of a call of the JSON gateway. Never grant rights by it.
  virtual const TlsPeer* connection_tls() const { return tls_peer(); }
  /// The deadline according to grpc-timeout.
  virtual std::optional<base::Instant> deadline() const = 0;
  virtual base::Instant started_at() const = 0;
  virtual Executor& executor() const = 0;

  // These functions are about the response.

  /// Sends one message.
  virtual void send_message(std::string message) = 0;
  /// Sends one message, which consists of `head` and then the parts of `tail`. Other calls may share these parts, which
  /// are not copied.
  virtual void send_message(std::string head, std::vector<SharedPiece> tail) = 0;
  /// Sends one message of exactly `length` bytes (at most 2^32 - 1). `producer` writes the bytes as the client reads them.
  virtual void send_large(std::uint64_t length, std::unique_ptr<MessageProducer> producer) = 0;
  /// Call this when a producer that has returned 0 has more bytes.
  virtual void resume_producer() = 0;
  /// Ends the call. The message is percent-encoded for the protocol. Further calls of finish() have no effect.
  virtual void finish(StatusCode code, std::string_view message = {}) = 0;
  void finish(const Status& status) { finish(status.code, status.message); }
  /// Ends the call at once, even after finish(). Everything that the client has not taken yet is dropped, even in the
  /// middle of a message, and the client gets `status`. Trailers do not need flow-control window, so even a client that
  /// reads nothing gets them. abort() destroys the producer of a large message, even if that producer is the caller. Do
  /// not call abort() within produce().
  virtual void abort(Status status) = 0;
  /// Sends the complete response of a successful unary call.
  void reply(std::string message) {
    send_message(std::move(message));
    finish(StatusCode::kOk);
  }

  /// Whether the call has been cancelled or finished. Nothing that is sent from now on reaches the client.
  virtual bool done() const = 0;
  virtual bool cancelled() const = 0;
  /// `callback` runs once, in the call's thread, if the call is cancelled before it is finished. It never runs during
  /// this function.
  virtual void set_on_cancelled(std::move_only_function<void(CancelReason)> callback) = 0;

  // These functions limit the memory for slow clients.

  /// The number of bytes that were given to send_*(), and that the client's windows and the socket have not accepted
  /// yet.
  virtual std::size_t pending_send_bytes() const = 0;
  /// `callback` runs each time that pending_send_bytes() falls to `low_water` or below. It does not run after finish().
  virtual void set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) = 0;
  /// While receiving is paused, no messages of this call are delivered. Its window closes, so the client stops sending.
  virtual void pause_receiving(bool paused) = 0;
  /// Tells whether the request of a unary call waits in a queue of the server. Meanwhile, a large request counts against
  /// the receive budget of its connection, so flow control holds further large ones back at the client.
  virtual void set_queued(bool /*queued*/) {}

  /// Sets a timer of the call's thread, or changes its time. Use it for limits that must end a call whose client does
  /// nothing.
  virtual void arm(Timer& timer, base::Instant due) = 0;

  /// Records how many items the call has handled, for SlowCall. The method decides what an item is. Call it before
  /// finish().
  virtual void set_item_count(std::int64_t count) { item_count_ = count; }
  std::int64_t item_count() const { return item_count_; }

  /// Creates another reference to this call. Only in its thread.
  CallRef ref();

 protected:
  GrpcCall() = default;
  virtual ~GrpcCall() = default;
  /// The last reference is gone. If the call is unfinished, it must be answered with UNAVAILABLE. Runs in the call's
  /// thread.
  virtual void on_unreferenced() = 0;
  bool referenced() const { return references_ != 0; }

 private:
  friend class CallRef;
  void release();
  std::uint32_t references_ = 0;  // only in the call's thread
  std::int64_t item_count_ = 0;
};

/// Keeps a GrpcCall alive. You can move a CallRef to any thread and destroy it there; the destructor then posts the
/// release to the call's thread. Dereference it, and create further references with GrpcCall::ref(), only in the call's
/// thread. All references must be gone before the I/O threads are destroyed.
class CallRef {
 public:
  CallRef() = default;
  explicit CallRef(GrpcCall& call) : call_(&call) { ++call.references_; }
  CallRef(CallRef&& other) noexcept : call_(std::exchange(other.call_, nullptr)) {}
  CallRef& operator=(CallRef&& other) noexcept {
    std::swap(call_, other.call_);
    return *this;
  }
  ~CallRef() { reset(); }
  void reset();

  explicit operator bool() const { return call_ != nullptr; }
  GrpcCall* operator->() const { return call_; }
  GrpcCall& operator*() const { return *call_; }

 private:
  GrpcCall* call_ = nullptr;
};

inline CallRef GrpcCall::ref() { return CallRef(*this); }

/// The server's side of a bidirectional stream. The factory of the method creates one per call. All functions run in
/// the call's thread. When the stream has ended (finished or cancelled), the object is destroyed there. After that,
/// only the CallRefs that it has given away still refer to the call.
class GrpcStream {
 public:
  virtual ~GrpcStream() = default;
  /// Called with each complete message. The bytes are valid only until this function returns.
  virtual void on_message(std::string_view message) = 0;
  /// The client sends no more messages. The call stays open until finish().
  virtual void on_half_close() {}
  /// The call has ended without finish(). The object is destroyed after this.
  virtual void on_cancelled(CancelReason) {}
};

/// Decodes the base64 of a "-bin" header. The padding is optional. Returns false if the text is malformed.
bool decode_binary_header(std::string_view text, std::string& out);
/// Parses "10S", "250m", and so on: at most 8 digits and a unit. The result is empty if the text is malformed.
std::optional<base::Duration> parse_grpc_timeout(std::string_view text);
/// Encodes the header grpc-message. Everything except printable ASCII is written as %XX, and so is '%'. As in Go,
/// invalid UTF-8 becomes U+FFFD.
std::string percent_encode_message(std::string_view message);

}  // namespace etcdpp::net
