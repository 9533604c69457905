#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>

#include "websocket_frames.h"

namespace etcdpp::gateway {

/// A WebSocket in the form of an exchange, so that a call answers over it as over HTTP. Each line of the response's
/// body becomes a text message. Its status and headers are dropped, and its end closes the socket.
///
/// Limits: one message of the client is kept until it is wanted, and the client is not read meanwhile. Messages above
/// kSmallMessage share kMaxHeld bytes in each thread, and must be complete after kMessageTime. Otherwise, the socket
/// is closed. Threads: that of the exchange.
class WebSocket final : public net::HttpExchange, private net::Timer {
 public:
  static constexpr std::size_t kSmallMessage = 4096;
  static constexpr std::size_t kMaxHeld = 16u << 20;
  static constexpr base::Duration kMessageTime = std::chrono::seconds(60);

  using Pointer = std::unique_ptr<WebSocket, net::HttpExchangeRelease>;
  /// Answers a request that asks for WebSocket. The result is null if the request was refused.
  static Pointer accept(net::HttpExchangePtr exchange, std::size_t max_message);
  ~WebSocket() override;

  /// `receiver` gets the next message, later. It may own the socket: it is destroyed when the socket closes.
  void receive(std::move_only_function<void(std::string)> receiver);
  /// Drops all further messages. Pings are still answered.
  void ignore_messages();

  const net::HttpRequest& request() const override { return request_; }
  net::HttpRequest take_request() override { return std::exchange(request_, {}); }
  net::Executor& executor() const override { return thread_; }
  void respond(net::HttpResponse response) override;
  void begin(unsigned, net::HttpHeaders) override {}
  void write(std::string_view bytes) override;
  void write(net::SharedPiece piece) override { write(piece.view()); }
  void end() override;
  std::size_t pending_send_bytes() const override { return connection_->pending_send_bytes(); }
  void set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) override {
    connection_->set_on_writable(low_water, std::move(callback));
  }
  void set_on_closed(std::move_only_function<void()> callback) override { on_closed_ = std::move(callback); }
  void set_on_shutdown(std::move_only_function<void()> callback) override {
    connection_->set_on_shutdown(std::move(callback));
  }
  bool closed() const override { return connection_->closed(); }

 private:
  class Reader;
  /// What the sockets of a thread hold together.
  struct Held {
    explicit Held(net::IoThread&) {}
    std::size_t bytes = 0;
  };

  WebSocket(net::HttpExchangePtr connection, std::size_t max_message);

  // These four functions may destroy the socket.
  void read_frames();
  void on_timer() override;
  void close(const Closure& closure);
  void on_gone();

  void read_frames_soon();
  /// Returns false if the thread holds too much.
  bool count_memory();
  void answer_ping();
  void send_frame(Opcode opcode, bool last, std::string_view payload);

  const net::HttpExchangePtr connection_;
  net::IoThread& thread_;
  const std::shared_ptr<WebSocket*> self_;  // others refer to it weakly
  net::HttpRequest request_;
  std::move_only_function<void()> on_closed_;

  FrameParser parser_;
  std::string in_;                      // what has not been parsed
  std::optional<std::string> message_;  // it waits for a receiver
  std::move_only_function<void(std::string)> receiver_;
  bool ignoring_ = false;
  std::size_t counted_ = 0;  // in Held

  bool in_line_ = false;  // a message has begun
  std::uint64_t written_ = 0;
  std::uint64_t written_at_pong_ = 0;
};

}  // namespace etcdpp::gateway
