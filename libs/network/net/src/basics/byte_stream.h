#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/connect_fault.h>

namespace etcdpp::net {

enum class IoState { kOk, kWouldBlock, kClosed };
struct IoResult {
  IoState state;
  std::size_t bytes = 0;
};

/// A connected, non-blocking byte stream over a file descriptor. Protocols use this interface, so that they work with
/// and without TLS.
class ByteStream {
 public:
  virtual ~ByteStream() = default;
  virtual int fd() const = 0;
  /// kClosed means the end of the stream or a broken connection.
  virtual IoResult read(char* out, std::size_t room) = 0;
  /// Whether the next read has a result, although epoll may report nothing.
  virtual bool has_unread() const { return false; }
  /// After kWouldBlock, the next call begins with the same bytes, but may have more or fewer of them.
  virtual IoResult write(const char* bytes, std::size_t size) = 0;
  /// The same for several pieces.
  virtual IoResult write_pieces(std::span<const iovec> pieces) = 0;
  /// The number of bytes that a write has taken, but the socket has not. Call flush() when the socket is writable again.
  virtual std::size_t unsent() const { return 0; }
  /// The result is kOk if nothing is left. It has the number of bytes that have left, also with kWouldBlock.
  virtual IoResult flush() { return {IoState::kOk}; }
  /// Tells the peer that no more data follows. Reading is still possible.
  virtual void shutdown_write() = 0;
  /// Why TLS has ended the stream, or empty.
  virtual std::string failure() const { return {}; }
  /// The same as a value, for a stream that this side has dialled.
  virtual ConnectFault fault() const { return ConnectFault::kClosed; }
};

/// Makes a TCP socket send small messages at once, and notice after 30 s of silence that the peer has gone. If the peer does not
/// acknowledge data for `patience`, the connection breaks: the kernel accepts megabytes for a peer that reads nothing, which
/// then seem to be sent. A patience of 0 means that of the system.
void set_tcp_options(int fd, base::Duration patience);

/// A stream without TLS. It owns the socket.
std::unique_ptr<ByteStream> plain_stream(int fd);

}  // namespace etcdpp::net
