#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/net/http_client.h>

#include "basics/byte_stream.h"
#include "http1_response_parser.h"
#include "basics/send_queue.h"
#include "loop/thread_state.h"

namespace etcdpp::net {

class ClientConnection;

/// The connections that wait for the next request, by the address of their server. The newest is used first, because the server
/// has probably not closed it yet.
class ClientPool {
 public:
  ClientPool() = default;
  ClientPool(const ClientPool&) = delete;
  ClientPool& operator=(const ClientPool&) = delete;
  ~ClientPool();

  /// Returns null if none has been used since that time.
  ClientConnection* take(const std::string& address, base::Instant used_since);
  /// Closes the oldest one if there are too many.
  void keep(ClientConnection& connection);
  void forget(ClientConnection& connection);

  std::size_t most_idle = HttpClient::kMostIdle;  ///< for each address

 private:
  std::map<std::string, std::vector<ClientConnection*>> idle_;
};

/// The connections of an I/O thread that have something to do in the write phase of this turn (see IoThread::local).
class ClientFlushes {
 public:
  explicit ClientFlushes(IoThread& io);
  void add(ClientConnection& connection) { dirty_.push_back(&connection); }
  void forget(ClientConnection& connection);

 private:
  IoThread& io_;
  std::vector<ClientConnection*> dirty_;
  std::vector<ClientConnection*> flushing_;
};

/// A connection to another server. It carries one request at a time, and waits in the pool in between. It reads into the buffer
/// of the thread, and writes once per turn.
///
/// Threads: the I/O thread. Ownership: it destroys itself after close(), which it also calls itself when the server has gone,
/// the response is malformed, or a time has run out.
class ClientConnection final : public FdHandler, private Timer {
 public:
  ClientConnection(IoThread& io, ClientPool& pool, std::string address, std::unique_ptr<ByteStream> stream, base::Duration idle_time);
  ~ClientConnection() override;

  const std::string& address() const { return address_; }
  base::Instant last_read() const { return read_since_; }

  /// Sends a request. If it is not `complete`, write() and end() follow. The handler is called later. Its last call is on_end() or
  /// on_failed(); before that, this connection is in the pool again, or closed.
  void send(SendQueue request, bool complete, bool is_head, const ClientTimeouts& timeouts, HttpClientHandler& handler);
  template <typename Bytes>
  void write(Bytes bytes) {
    if (complete_ || write_failed_) return;
    append_chunk(out_, std::move(bytes));
    out_grows();
  }
  void end();
  std::size_t pending_bytes() const { return out_.size() + stream_->unsent(); }
  void pause_reading(bool paused);
  /// Whether the server has closed this connection instead of answering, after it had carried another request.
  bool met_close() const { return met_close_; }
  /// The cause, during the call of on_failed().
  ConnectFault fault() const { return fault_; }
  /// The handler is not called any more.
  void close();

  void on_ready(std::uint32_t events) override;
  /// Takes what was kept while reading was paused, and writes. Returns whether a handler was called.
  bool flush();

 private:
  void on_timer() override;
  void mark_dirty();
  void update_interest();
  void out_grows();

  void read_some();
  void take(std::string_view bytes);
  void on_eof();
  void end_response(bool reusable);
  void fail(ConnectFault fault, const std::string& why);
  /// Returns whether anything has left.
  bool write_some();

  /// When the server must have sent or accepted something.
  std::optional<base::Instant> read_due() const;
  std::optional<base::Instant> write_due() const;
  void watch_time();

  IoThread& io_;
  ThreadState& thread_;
  ClientFlushes& flushes_;
  ClientPool& pool_;
  const std::string address_;
  const std::unique_ptr<ByteStream> stream_;
  const base::Duration idle_time_;

  HttpClientHandler* handler_ = nullptr;  // null between two requests
  std::optional<Http1ResponseParser> parser_;
  ClientTimeouts timeouts_{};
  SendQueue out_;
  std::string in_;                        // a part of a head, or what was read before a pause
  base::Instant read_since_{};            // the last bytes, or the end of the request
  base::Instant write_since_{};           // the last progress while there is something to send
  std::uint32_t interest_ = 0;
  ConnectFault fault_ = ConnectFault::kOther;
  std::size_t requests_ = 0;
  bool complete_ = true;                  // nothing will be added to the request
  bool response_begun_ = false;
  bool paused_ = false;
  bool resuming_ = false;                 // the pause ends in the next write phase
  bool socket_full_ = false;
  bool write_failed_ = false;             // the response may still be there
  bool met_close_ = false;
  bool watched_ = false;                  // epoll knows the socket
  bool dirty_ = false;
  bool closed_ = false;
};

}  // namespace etcdpp::net
