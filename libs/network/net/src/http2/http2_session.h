#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/limits.h>

#include "flood_limits.h"
#include "header_check.h"
#include "loop/held_memory.h"
#include "http2_call.h"
#include "http2_request_table.h"
#include "loop/receive_budget.h"
#include "loop/session.h"
#include "loop/thread_state.h"

struct nghttp2_session;

namespace etcdpp::net {

/// The server's side of an HTTP/2 connection, with its gRPC calls and other requests. It uses nghttp2, and adds the limits that
/// nghttp2 leaves to its users: floods, sizes of headers, deadlines for headers, gRPC's keep-alive rules, and draining.
class Http2Session final : public Session {
 public:
  /// Without `http`, requests that are not gRPC calls are refused.
  Http2Session(SessionHost& host, ThreadState& thread, const GrpcServer& server, const HttpServer* http, const Limits& limits);
  ~Http2Session() override;

  void on_read(std::string_view bytes) override;
  void on_eof() override { fatal_ = true; }
  void fill(OutBuffer& out) override;
  void after_fill() override;
  bool wants_read() const override { return !fatal_ && !paused_; }
  std::size_t unread_bytes() const override { return unread_answers_.used(); }
  void give_up() override { calm_down(Guard::kAnswersNotRead); }
  bool over() const override;
  void drain() override;
  void abort(CancelReason reason) override;
  std::optional<base::Instant> check_time(base::Instant now) override;

  // Calls use the following functions.

  const GrpcServer& server() const { return server_; }
  const Limits& limits() const { return limits_; }
  ReceiveShare& receive_share() { return receive_share_; }
  HeldShare& held_requests() { return held_requests_; }
  HeldShare& unread_answers(MethodKind kind) { return kind == MethodKind::kUnary ? unread_answers_ : unread_streams_; }
  /// Whether another unary answer may be made now. If not, Http2Call::on_room_for_answer() is called later.
  bool has_room_for_answer(Http2Call& call);
  /// Whether so much data of open streams is unread in this thread that each stream may have only one more answer.
  bool streams_crowded() const { return !unread_streams_.has_room(); }
  base::Instant now() const { return host_.now(); }
  std::string_view peer() const { return host_.peer(); }
  std::uint64_t connection_id() const { return host_.connection_id(); }
  std::shared_ptr<const TlsPeer> tls_peer() const { return host_.tls_peer(); }
  /// Sends HEADERS that end the stream, for a response without messages.
  void submit_trailers_only(Http2Call& call, unsigned http_status, const Status& status);
  /// Sends HEADERS that end the stream after the messages that were sent, even if its window is closed.
  void submit_trailers(Http2Call& call, const Status& status);
  /// Sends the HEADERS of a response. The messages come from the call's fill().
  void submit_response(Http2Call& call, bool gzip);
  void resume(std::int32_t stream);
  void reset(std::int32_t stream, std::uint32_t error_code);
  /// Returns the window of these bytes to the client.
  void consume(std::int32_t stream, std::size_t bytes);
  /// Lets the client send a request of this size without waiting. Call it when the memory for the request is granted.
  void widen_window(std::int32_t stream, std::size_t bytes);
  /// Counts the decompressed size of a message, which costs as much as headers.
  void count_decoded(std::size_t bytes) { decoded_ += bytes; }
  /// See FloodLimits::count_cancellation().
  void count_cancellation(std::optional<base::Duration> unanswered_for);
  void queue_after_fill(CallRef call) { after_fill_.push_back(std::move(call)); }
  void add_call(Http2Call& call);
  void remove_call(Http2Call& call);
  std::uint32_t open_calls() const { return open_calls_; }
  /// Whether the listener has handlers for requests that are not gRPC calls.
  bool serves_http() const { return http_ != nullptr; }
  /// The stream of `call` has such a request. The call is not used any more.
  void open_request(Http2Call& call, HttpRequest request, Http2Request::Head head);

  // Requests that are not gRPC calls use the following functions, and some of those above.

  void submit_continue(std::int32_t stream);
  /// Sends the HEADERS of a response. The body comes from the fill() of the request.
  void submit_response(std::int32_t stream, unsigned status, const HttpHeaders& headers, Http2Request& request);
  void mark_dirty() { host_.mark_dirty(); }

 private:
  friend struct Http2Callbacks;

  /// Passes the bytes to nghttp2. If they cost too much for one turn, it returns the rest, which waits for the next
  /// turn.
  std::string_view process(std::string_view bytes);
  /// When to go on after a pause.
  base::Instant next_read_at() const;
  void answer_those_who_wait();
  /// Ends the connection with GOAWAY ENHANCE_YOUR_CALM.
  void calm_down(Guard guard);
  /// These count a frame or a stream. They return false if there were too many, and the connection ends.
  bool count_control(double cost);
  bool count_useless_stream();
  void finish_drain();

  SessionHost& host_;
  ThreadState& thread_;
  const GrpcServer& server_;
  const Limits& limits_;
  nghttp2_session* session_ = nullptr;
  OutBuffer* filling_ = nullptr;  // only during fill()
  bool fill_paused_ = false;
  std::string_view complaint_;    // the reason for ENHANCE_YOUR_CALM; a string literal
  std::string last_words_;        // frames that are written without nghttp2 after it has failed

  bool paused_ = false;           // process() has done enough in this turn, or the client is slowed down
  std::string behind_;            // the rest of the bytes
  std::size_t decoded_ = 0;       // the decoded bytes of headers and compressed messages since the start of process()

  ReceiveShare receive_share_;
  HeldShare held_requests_;
  HeldShare unread_answers_;
  HeldShare unread_streams_;
  std::vector<CallRef> wait_for_room_;  // calls that wait after has_room_for_answer()
  Http2Call* calls_ = nullptr;    // all calls outside of the pool, including detached ones whose handler still runs
  std::uint32_t open_calls_ = 0;
  std::uint32_t open_streams_ = 0;
  std::vector<CallRef> after_fill_;
  const HttpServer* const http_;
  std::unique_ptr<Http2RequestTable> requests_;  // null until the first request that is not a gRPC call

  bool fatal_ = false;            // nghttp2 must not be used any more
  bool closing_ = false;          // the final GOAWAY is queued; the connection closes after it
  bool draining_ = false;
  bool drain_finished_ = false;
  bool aborted_ = false;
  base::Instant drain_at_{};

  FloodLimits floods_;
  HeaderCheck header_check_;            // for the current header block
  base::Instant header_block_since_{};  // the start of an unfinished header block; zero if there is none

  // For the keep-alive pings of the server.
  base::Instant last_read_{};
  base::Instant our_ping_at_{};         // when the unanswered ping was sent; zero if there is none
};

}  // namespace etcdpp::net
