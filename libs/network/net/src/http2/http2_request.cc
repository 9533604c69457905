#include "http2_request.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <string>

#include "header_check.h"
#include "http1/http1_head.h"
#include "http1/http1_parser.h"
#include "http2_request_table.h"
#include "http2_session.h"

namespace etcdpp::net {
namespace {

/// The memory of nghttp2 for a stream, and the overhead of the allocations for a request.
constexpr std::size_t kMemoryOfStream = 768;

/// A client must take this many bytes of a response in each write_timeout. It must also send this many bytes of a body
/// while others wait for memory.
constexpr std::size_t kLeastMoved = 4096;

/// If a request is answered before its end, the client may send this much more, and for this long. Some clients, such as
/// curl, lose the answer if the stream is reset while they are still sending.
constexpr std::size_t kDiscardBytes = 4u << 20;
constexpr base::Duration kDiscardTime = std::chrono::seconds(1);

std::size_t memory_of(const HttpRequest& request) {
  std::size_t bytes = request.target.size() + request.path.size() + request.query.size() + request.body.capacity();
  for (const auto& [name, value] : request.headers) bytes += sizeof(request.headers[0]) + name.size() + value.size();
  return bytes;
}

bool is_foreign_to_http2(const HttpHeaders::value_type& header) {
  const auto& [name, value] = header;
  return belongs_to_http1(name) || (name == "te" && value != "trailers" && !value.empty());
}

}  // namespace

Http2Request::Http2Request(Http2Session& session, Http2RequestTable& table, ThreadState& thread, const HttpServer& server,
                           std::int32_t stream_id, HttpRequest request)
    : session_(session), table_(table), thread_(thread), server_(server), stream_id_(stream_id), request_(std::move(request)),
      request_charge_(session.held_requests(), 0), started_at_(session.now()), answer_charge_(session.unread_answers(MethodKind::kUnary), 0) {}

Http2Request::~Http2Request() {
  stop_receiving();
  if (exchange_ == nullptr) return;
  exchange_->forget_sender();
  exchange_->disconnect();
}

// The request.

void Http2Request::begin(Head head) {
  request_.peer = session_.peer();
  request_.tls = session_.tls_peer();
  request_.connection_id = session_.connection_id();
  count_request_memory();
  if (head.too_large) return refuse(431);
  if (!session_.held_requests().has_room()) return refuse(503, ": too many requests are open");
  if (request_.method.empty() || !head.has_http_scheme) return refuse(400);
  if (std::ranges::any_of(request_.headers, is_foreign_to_http2)) return refuse(400, ": a header is not valid in HTTP/2");
  if (const Http1Framing framing(request_.headers); head.body_follows && framing.lengths > 0) {
    std::uint64_t bytes = 0;
    if (!framing.parse_length(bytes)) return refuse(400, ": malformed Content-Length");
    if (bytes > session_.limits().max_http1_body) return refuse(413);
    announced_ = bytes;
  }
  if (!split_target(request_)) return refuse(400);
  if (request_.lists("expect", "100-continue")) session_.submit_continue(stream_id_);
  arm_for_body();
}

void Http2Request::count_request_memory() {
  request_charge_.set(sizeof(Http2Request) + sizeof(Exchange) + kMemoryOfStream + memory_of(request_));
}

void Http2Request::arm_for_body() {
  base::Instant due = started_at_ + session_.limits().message_timeout;
  if (granted()) due = std::min(due, thread_.io().now() + session_.limits().stalled_message_timeout);
  thread_.io().arm(*this, due);
}

void Http2Request::on_data(std::string_view bytes) {
  if (!receiving_) {
    discarded_ += bytes.size();
    session_.consume(stream_id_, bytes.size());
    if (answered() && discarded_ > kDiscardBytes) session_.reset(stream_id_, NGHTTP2_NO_ERROR);
    return;
  }
  const std::size_t most = session_.limits().max_http1_body;
  const std::size_t size = request_.body.size() + bytes.size();
  if (size > announced_.value_or(most)) {
    session_.consume(stream_id_, bytes.size());
    return announced_ ? reset_as_malformed() : refuse(413);
  }
  if (!granted() && !waiting() && size != announced_ && session_.receive_share().ask(*this, announced_.value_or(most))) on_granted();
  request_.body.append(bytes);
  give_window_back(bytes.size());
}

void Http2Request::give_window_back(std::size_t bytes) {
  if (!waiting()) return session_.consume(stream_id_, bytes);
  window_owed_ += bytes;
  thread_.waiting_bytes += bytes;
  // A body that grows by appending takes up to twice its size.
  if (2 * thread_.waiting_bytes > session_.receive_share().max_waiting_bytes()) {
    stop_receiving();
    session_.reset(stream_id_, NGHTTP2_REFUSED_STREAM);
  }
}

void Http2Request::on_granted() {
  thread_.waiting_bytes -= window_owed_;
  session_.consume(stream_id_, std::exchange(window_owed_, 0));
  if (!granted()) return;
  session_.widen_window(stream_id_, announced_.value_or(0));
  arm_for_body();
}

void Http2Request::stop_receiving() {
  receiving_ = false;
  if (!granted() && !waiting()) return;
  const bool waited = waiting();
  session_.receive_share().release(*this);
  if (waited) on_granted();
}

void Http2Request::on_remote_end() {
  remote_closed_ = true;
  // When curl gets an early answer, it ends its request, and then waits for a reset.
  if (answer_sent_) return session_.reset(stream_id_, NGHTTP2_NO_ERROR);
  if (!receiving_) return;
  if (announced_ && *announced_ != request_.body.size()) return reset_as_malformed();
  stop_receiving();
  // The body is no longer a part of the memory for half messages.
  if (!session_.held_requests().has_room()) return refuse(503, ": too many requests are open");
  count_request_memory();
  table_.dispatch(*this, stream_id_);
}

void Http2Request::dispatch() {
  Timer::cancel();
  HttpExchangePtr exchange(exchange_ = new Exchange(*this, thread_, server_, std::move(request_)));
  server_.answer(std::move(exchange));
}

void Http2Request::on_timer() {
  const Limits& limits = session_.limits();
  const base::Instant now = thread_.io().now();
  if (answered()) return session_.reset(stream_id_, NGHTTP2_NO_ERROR);
  if (!answer_.empty()) {
    if (taken_at_ + limits.write_timeout > now) return thread_.io().arm(*this, taken_at_ + limits.write_timeout);
    answer_.clear();
    answer_charge_.set(0);
    return session_.reset(stream_id_, NGHTTP2_CANCEL);
  }
  if (exchange_ != nullptr || answer_begun_) return;
  if (started_at_ + limits.message_timeout <= now) return receiving_ ? refuse(408) : refuse(503, ": earlier answers have not been read");
  if (granted()) {
    const bool comes_on = request_.body.size() >= std::exchange(received_at_look_, request_.body.size()) + kLeastMoved;
    if (!comes_on && session_.receive_share().ends_stalled_call(thread_.io(), limits.stalled_message_timeout))
      return refuse(408, ": the body stopped arriving while others waited for its memory");
  }
  arm_for_body();
}

void Http2Request::refuse(unsigned status, std::string_view reason) {
  stop_receiving();
  const bool head_only = std::exchange(request_, {}).method == "HEAD";
  count_request_memory();
  send_head(status, {{"Content-Type", "text/plain; charset=utf-8"}}, false);
  if (!head_only) send_body(std::to_string(status).append(" ").append(http_reason(status)).append(reason));
  end_response();
}

void Http2Request::reset_as_malformed() {
  stop_receiving();
  session_.reset(stream_id_, NGHTTP2_PROTOCOL_ERROR);
}

std::optional<base::Duration> Http2Request::unanswered_for() const {
  if (answer_begun_) return std::nullopt;
  return session_.now() - started_at_;
}

void Http2Request::disconnect() {
  if (exchange_ != nullptr) exchange_->disconnect();
}

void Http2Request::announce_shutdown() {
  if (exchange_ != nullptr) exchange_->announce_shutdown();
}

void Http2Request::on_stream_close() {
  stop_receiving();
  Timer::cancel();
  answer_.clear();
  answer_charge_.set(0);
  disconnect();
  stream_open_ = false;
}

void Http2Request::on_exchange_gone() {
  exchange_ = nullptr;
  if (!answer_begun_) table_.on_answer_begun();
  if (!stream_open_) return table_.remove(stream_id_);  // this destroys the object
  count_request_memory();
}

// The response.

void Http2Request::send_head(unsigned status, const HttpHeaders& headers, bool) {
  if (!std::exchange(answer_begun_, true) && exchange_ != nullptr) table_.on_answer_begun();
  session_.submit_response(stream_id_, status, headers, *this);
}

void Http2Request::send_body(std::string_view bytes) {
  const bool first = answer_.empty();
  answer_.append(bytes);
  answer_grows(first);
}

void Http2Request::send_body(SharedPiece piece) {
  const bool first = answer_.empty();
  answer_.append(std::move(piece));
  answer_grows(first);
}

void Http2Request::answer_grows(bool first) {
  answer_charge_.set(answer_.size());
  if (first) {
    taken_at_ = thread_.io().now();
    taken_lately_ = 0;
    thread_.io().arm(*this, taken_at_ + session_.limits().write_timeout);
  }
  if (std::exchange(data_waiting_, false)) session_.resume(stream_id_);
}

void Http2Request::end_response() {
  answer_ended_ = true;
  if (std::exchange(data_waiting_, false)) session_.resume(stream_id_);
}

std::optional<std::size_t> Http2Request::fill(char* out, std::size_t room) {
  std::size_t filled = 0;
  while (filled < room && !answer_.empty()) {
    const std::size_t copied = answer_.front().copy(out + filled, room - filled);
    answer_.take(copied);
    filled += copied;
  }
  answer_charge_.set(answer_.size());
  taken_lately_ += filled;
  if (taken_lately_ >= kLeastMoved) {
    taken_lately_ = 0;
    taken_at_ = thread_.io().now();
  }
  data_waiting_ = filled == 0 && !answered();
  if (answered()) {
    answer_sent_ = true;
    if (!remote_closed_) thread_.io().arm(*this, thread_.io().now() + kDiscardTime);
  } else if (exchange_ != nullptr) {
    table_.look_after(stream_id_);
  }
  if (data_waiting_) return std::nullopt;
  return filled;
}

void Http2Request::after_fill() {
  if (exchange_ != nullptr) exchange_->check_writable();
}

}  // namespace etcdpp::net
