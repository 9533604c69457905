#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <etcdpp/net/http1.h>

#include "http1/exchange.h"
#include "loop/held_memory.h"
#include "loop/receive_budget.h"
#include "basics/send_queue.h"
#include "loop/thread_state.h"

namespace etcdpp::net {

class Http2RequestTable;
class Http2Session;

/// A request over HTTP/2 that is not a gRPC call, with its response. It collects the body, gives the complete request to
/// the handlers of the HttpServer, and divides the response into DATA frames.
///
/// Limits: they are those of HTTP/1.1 and of gRPC calls. A body that arrives in parts needs a ReceiveGrant. The request
/// counts as memory of open requests until its handler has destroyed the exchange. If much of other answers is unread, or
/// many requests of the connection are with their handlers, the request waits. A client that takes nothing of the response loses it.
class Http2Request final : public ResponseSender, private Timer, private ReceiveGrant {
 public:
  Http2Request(Http2Session& session, Http2RequestTable& table, ThreadState& thread, const HttpServer& server, std::int32_t stream_id,
               HttpRequest request);
  ~Http2Request() override;

  /// What the header block has shown, apart from the HttpRequest.
  struct Head {
    bool too_large = false;
    bool has_http_scheme = false;
    bool body_follows = false;
  };
  /// Checks the header as Go's net/http does. A bad request is answered at once.
  void begin(Head head);
  void on_data(std::string_view bytes);
  void on_remote_end();
  /// Whether it was answered without a handler, for example because it has waited for too long.
  bool refused() const { return answer_begun_ && exchange_ == nullptr; }
  /// Its age, if its answer has not begun.
  std::optional<base::Duration> unanswered_for() const;
  /// Lets the handler answer. The request is complete, and there is room for the answer.
  void dispatch();
  /// Writes the next bytes of the body for a DATA frame, at most `room`. Empty if there are none now.
  std::optional<std::size_t> fill(char* out, std::size_t room);
  /// Whether fill() has returned the last bytes of the response.
  bool answered() const { return answer_ended_ && answer_.empty(); }
  /// Called after fill(), outside of nghttp2.
  void after_fill();
  /// Tells the handler that the client has gone.
  void disconnect();
  void announce_shutdown();
  /// The same, after the end of the stream.
  void on_stream_close();
  /// Whether a handler still has the exchange. If it has, this object must remain, because it counts the memory.
  bool held() const { return exchange_ != nullptr; }

 private:
  void on_timer() override;
  void on_granted() override;

  void send_head(unsigned status, const HttpHeaders& headers, bool streamed) override;
  void send_body(std::string_view bytes) override;
  void send_body(SharedPiece piece) override;
  void end_response() override;
  std::size_t unread() const override { return answer_.size(); }
  void on_exchange_gone() override;

  void refuse(unsigned status, std::string_view reason = {});
  /// The body does not have the length that was announced.
  void reset_as_malformed();
  void give_window_back(std::size_t bytes);
  void stop_receiving();
  /// Called when there are more bytes for the client. `first` is true if it had taken everything before.
  void answer_grows(bool first);
  void count_request_memory();
  void arm_for_body();

  Http2Session& session_;
  Http2RequestTable& table_;
  ThreadState& thread_;
  const HttpServer& server_;
  const std::int32_t stream_id_;

  HttpRequest request_;                      // until a handler gets it
  HeldCharge request_charge_;
  std::optional<std::size_t> announced_;     // the Content-Length
  std::size_t received_at_look_ = 0;         // the size of the body at the last check of its progress
  std::size_t window_owed_ = 0;              // accepted while waiting for the budget; the grant returns this window
  std::size_t discarded_ = 0;                // arrived after the request was refused
  const base::Instant started_at_;
  bool receiving_ = true;                    // the request is not complete, and has not been refused
  bool remote_closed_ = false;

  Exchange* exchange_ = nullptr;
  SendQueue answer_;
  HeldCharge answer_charge_;
  std::size_t taken_lately_ = 0;             // the bytes that the client has taken since taken_at_
  base::Instant taken_at_{};
  bool answer_begun_ = false;
  bool answer_ended_ = false;
  bool answer_sent_ = false;                 // its last frame has been made
  bool data_waiting_ = false;                // nghttp2 knows that there is no data, and must be woken for more
  bool stream_open_ = true;
};

}  // namespace etcdpp::net
