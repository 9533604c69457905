#pragma once

#include <sys/uio.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/grpc_call.h>

#include "guard.h"
#include "out_buffer.h"

namespace etcdpp::net {

/// The protocol of a connection. It takes the bytes that were read, and produces the bytes to write. It does not know
/// the socket, so tests can feed it any data. All functions run in the I/O thread of the connection.
class Session {
 public:
  virtual ~Session() = default;

  virtual void on_read(std::string_view bytes) = 0;
  /// The peer sends no more data.
  virtual void on_eof() = 0;
  /// Appends the data to send until the buffer is full. It is called in the write phase: once per turn, and again while
  /// the socket accepts more.
  virtual void fill(OutBuffer& out) = 0;
  /// The next bytes to send, at most `most`, if there are large ones among them that need not be copied. Returns the number of
  /// pieces, which are valid until sent(). What is not sent in this way comes with fill().
  virtual std::size_t gather(std::span<iovec> /*pieces*/, std::size_t /*most*/) { return 0; }
  virtual void sent(std::size_t /*bytes*/) {}
  /// Called after the result of fill() has been written, for callbacks that must not run within fill().
  virtual void after_fill() {}

  /// Returns false to stop reading from the socket for now.
  virtual bool wants_read() const = 0;
  /// The largest size of a read. It is smaller for a protocol that has to keep what it cannot process yet.
  virtual std::size_t read_at_most() const { return std::numeric_limits<std::size_t>::max(); }
  /// The number of bytes of answers that wait for the client to read them.
  virtual std::size_t unread_bytes() const = 0;
  /// Ends a connection whose client reads nothing while others need the memory.
  virtual void give_up() = 0;
  /// Whether the connection is to be closed when everything has been written.
  virtual bool over() const = 0;
  /// Finishes the open requests, and accepts no new ones.
  virtual void drain() = 0;
  /// Ends the session and cancels its calls at once. With kShutdown, the peer is still told; over() is then true.
  virtual void abort(CancelReason reason) = 0;
  /// Handles the deadlines that have passed at `now`. Returns when to call this again.
  virtual std::optional<base::Instant> check_time(base::Instant now) = 0;
};

/// The functions of the connection that a session uses.
class SessionHost {
 public:
  virtual ~SessionHost() = default;
  /// fill() has data to send in this turn.
  virtual void mark_dirty() = 0;
  /// Asks for a call of check_time() at `due` or earlier.
  virtual void check_at(base::Instant due) = 0;
  virtual base::Instant now() const = 0;
  virtual std::string_view peer() const = 0;
  /// Null without TLS.
  virtual std::shared_ptr<const TlsPeer> tls_peer() const { return nullptr; }
  /// The session ends for this reason. The first one is logged and counted.
  virtual void report_closing(Guard /*guard*/) {}
  /// The session reads more slowly, because its client cancels too many calls.
  virtual void report_slowing() {}
  /// See GrpcCall::connection_id().
  std::uint64_t connection_id() const { return connection_id_; }

 private:
  static inline std::atomic<std::uint64_t> last_connection_id_{0};
  std::uint64_t connection_id_ = ++last_connection_id_;
};

}  // namespace etcdpp::net
