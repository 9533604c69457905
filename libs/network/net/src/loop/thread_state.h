#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/limits.h>

#include "block_pool.h"
#include "held_memory.h"
#include "out_buffer.h"
#include "receive_budget.h"

namespace etcdpp::net {

class Connection;
class Http2Call;

/// The objects that the connections of an I/O thread share: buffers, recycled calls, and the list of connections that
/// have data to write. It is created when its thread uses it first (see IoThread::local).
class ThreadState final : private Timer {
 public:
  static constexpr std::size_t kReadBuffer = 64 * 1024;
  static constexpr std::size_t kRecycledCalls = 4096;

  explicit ThreadState(IoThread& io);
  ~ThreadState() override;
  ThreadState(const ThreadState&) = delete;
  ThreadState& operator=(const ThreadState&) = delete;

  IoThread& io() { return io_; }
  char* read_buffer() { return read_buffer_.get(); }

  void mark_dirty(Connection& connection) { dirty_.push_back(&connection); }
  /// Lets the connection read after the sockets of this turn or the next. Epoll does not report what TLS has read ahead.
  void read_soon(Connection& connection);
  void adopt(Connection& connection);
  /// Call this before a connection is destroyed.
  void forget(Connection& connection, bool dirty);
  const std::vector<Connection*>& connections() const { return connections_; }

  Http2Call& new_call();
  void recycle(Http2Call& call);
  std::size_t open_calls() const { return open_calls_; }

  /// Destroys `object` in the write phase, when none of its functions can be running. Until then, it may still use its
  /// call, so the call must not be recycled earlier.
  void destroy_later(std::unique_ptr<GrpcStream> object, CallRef call) {
    ended_streams_.push_back({std::move(call), std::move(object)});
  }

  /// The header "Date: …" for HTTP/1.1 responses. It is renewed once per second.
  std::string_view http_date();

  // All listeners share this budget. The limits of the first connection determine its size.
  ReceiveBudget& receive_budget(const Limits& limits);
  /// The memory for request headers, including the basic cost of each open call.
  HeldMemory& held_requests(const Limits& limits);
  /// The memory for answers that clients have not read yet.
  HeldMemory& unread_answers(const Limits& limits);
  /// The memory for data of open streams that clients have not read yet.
  HeldMemory& unread_streams(const Limits& limits);
  OutBuffer& out_buffer(const Limits& limits);
  BlockPool& blocks() { return blocks_; }
  /// The number of bytes that each connection may write in this turn. All connections with data share a megabyte, which
  /// takes about a millisecond. The rest follows in the next turn, after the other sockets have been read. So a small
  /// request does not wait for all large answers.
  std::size_t bytes_for_each() const;
  /// The number of bytes in partly received messages that wait for the budget.
  std::size_t waiting_bytes = 0;

 private:
  void write_phase();
  void read_unread();
  /// Checks the readers while unread answers use up their memory.
  void on_timer() override;

  IoThread& io_;
  BlockPool blocks_;  // outlives the following members
  std::unique_ptr<char[]> read_buffer_;
  std::vector<Connection*> connections_;
  static constexpr std::size_t kBytesPerTurn = 1u << 20;
  static constexpr std::size_t kLeastBytesForEach = 16 * 1024;

  std::vector<Connection*> dirty_;
  std::vector<Connection*> flushing_;
  std::vector<Connection*> with_unread_;  // null for those that have been closed
  std::vector<std::unique_ptr<Http2Call>> calls_;
  struct EndedStream {
    CallRef call;  // released after the stream
    std::unique_ptr<GrpcStream> stream;
  };
  std::vector<EndedStream> ended_streams_;
  std::size_t open_calls_ = 0;
  std::unique_ptr<ReceiveBudget> receive_budget_;
  std::unique_ptr<HeldMemory> held_requests_;
  std::unique_ptr<HeldMemory> unread_answers_;
  std::unique_ptr<HeldMemory> unread_streams_;
  base::Duration reader_patience_{};
  std::unique_ptr<OutBuffer> out_buffer_;
  std::string date_;
  std::int64_t date_second_ = -1;
};

}  // namespace etcdpp::net
