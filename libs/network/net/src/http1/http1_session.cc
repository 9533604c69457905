#include "http1_session.h"

#include <algorithm>

namespace etcdpp::net {
namespace {

/// The number of bytes that may wait to be sent while the next request of a pipelining client is answered.
constexpr std::size_t kAnswersAhead = 16 * 1024;
/// The number of bytes of a body that must arrive in each stalled_message_timeout while others wait for memory, and of an
/// upload in each message_timeout.
constexpr std::size_t kLeastOfBody = 4096;
/// The size of a read before a body begins. Most requests fit, and everything that is read must be kept.
constexpr std::size_t kReadForHeader = 4 * 1024;
/// The size of a read for another protocol, which may have to keep it.
constexpr std::size_t kReadWhenSwitched = 16 * 1024;

}  // namespace

Http1Session::Http1Session(SessionHost& host, ThreadState& thread, const HttpServer& server, const Limits& limits)
    : host_(host), thread_(thread), server_(server), limits_(limits),
      receive_share_(thread.receive_budget(limits), limits.receive_budget_per_connection),
      // This protocol has one request at a time, so a quarter of what HTTP/2 connections may always hold is enough.
      requests_(thread.held_requests(limits), limits.least_held_requests / 4, limits.held_requests_per_connection),
      answers_(thread.unread_answers(limits), 1, limits.unread_answers_per_connection),
      parser_(std::make_unique<Http1Parser>(limits.max_http1_header, limits.max_http1_body)), waiting_since_(host.now()) {
  host_.check_at(waiting_since_ + limits.header_timeout);
}

Http1Session::~Http1Session() {
  abort(CancelReason::kDisconnected);
  receive_share_.release(*this);
}

bool Http1Session::output_waits() const { return out_.size() > kAnswersAhead; }

bool Http1Session::wants_read() const {
  if (closing_ || input_ended_ || waiting()) return false;
  if (uploading_ || switched_) return !upload_paused_;
  if (exchange_ != nullptr && exchange_->closes_at_end_of_input()) return in_.size() < kReadForHeader;
  // While a request is being answered, one more read is allowed, to notice when the client leaves.
  return in_.empty() || (exchange_ == nullptr && !output_waits());
}

std::size_t Http1Session::read_at_most() const {
  if (switched_) return kReadWhenSwitched;
  return parser_->in_body() ? ThreadState::kReadBuffer : kReadForHeader;
}

void Http1Session::count_memory() {
  requests_.set(in_.size());
  answers_.set(out_.size());
}

void Http1Session::on_read(std::string_view bytes) {
  if (closing_) return;
  if (uploading_ && in_.empty()) bytes.remove_prefix(take_upload(bytes));
  // A header that does not fit into one read gets all its room at once. Growing step by step would leave gaps of every
  // size in the memory of a server that many clients send such headers to.
  if (in_.size() + bytes.size() > in_.capacity() && !in_.empty()) in_.reserve(limits_.max_http1_header + kReadForHeader);
  in_.append(bytes);
  parse();
}

void Http1Session::on_eof() {
  input_ended_ = true;
  // This ends an upload or a streamed response, but a complete response is still sent.
  if (exchange_ != nullptr && (uploading_ || exchange_->begun() || exchange_->closes_at_end_of_input())) {
    closing_ = true;
    disconnect();
  }
  parse();
}

void Http1Session::parse() {
  if (switched_) return pass_switched_bytes();
  if (std::exchange(parsing_, true)) return;
  std::size_t at = take_upload(in_);
  while (exchange_ == nullptr && !closing_ && !waiting() && !output_waits()) {
    // Empty lines before a request are ignored (RFC 9112, 2.2).
    while (!parser_->begun() && at < in_.size() && (in_[at] == '\r' || in_[at] == '\n')) ++at;
    if (at == in_.size()) {
      closing_ = input_ended_;
      break;
    }
    std::size_t used = 0;
    const auto outcome = parser_->parse(std::string_view(in_).substr(at), used);
    at += used;
    if (outcome == Http1Parser::Outcome::kRefused) {
      refuse(parser_->refusal_status(), parser_->refusal_reason());
    } else if (outcome != Http1Parser::Outcome::kMore && begin_upload()) {
      at += take_upload(std::string_view(in_).substr(at));
    } else if (outcome == Http1Parser::Outcome::kBody) {
      begin_body();
    } else if (outcome == Http1Parser::Outcome::kRequest) {
      dispatch();
    } else {
      closing_ = input_ended_;
      break;
    }
  }
  in_.erase(0, at);
  parsing_ = false;
  count_memory();
  if (!closing_ && exchange_ == nullptr && parser_->begun() && !requests_.has_room()) refuse(503, ": too many half requests wait to be completed");
  if (closing_ || (in_.empty() && in_.capacity() > kReadForHeader)) std::string().swap(in_);
}

void Http1Session::begin_body() {
  if (parser_->body_size() > limits_.max_http1_body) return refuse(413, {});
  waiting_since_ = host_.now();
  received_at_look_ = 0;
  host_.check_at(waiting_since_ + limits_.stalled_message_timeout);
  // A short request, such as a lease renewal, must not wait behind large ones. It takes no more memory than a header.
  if (parser_->body_size() > kReadForHeader) receive_share_.ask(*this, parser_->body_size());
  if (!parser_->expects_continue()) return;
  out_.append("HTTP/1.1 100 Continue\r\n\r\n");
  host_.mark_dirty();
}

void Http1Session::dispatch() {
  receive_share_.release(*this);
  keep_alive_ = parser_->keep_alive() && !draining_;
  http_1_0_ = parser_->http_1_0();
  HttpRequest request = parser_->take();
  request.peer = host_.peer();
  request.tls = host_.tls_peer();
  request.connection_id = host_.connection_id();
  chunked_ = false;
  parser_ = std::make_unique<Http1Parser>(limits_.max_http1_header, limits_.max_http1_body);
  if (!split_target(request)) return refuse(400, {});
  HttpExchangePtr exchange(exchange_ = new Exchange(*this, thread_, server_, std::move(request)));
  server_.answer(std::move(exchange));
}

bool Http1Session::begin_upload() {
  HttpRequest& header = parser_->request();
  if (!server_.takes_uploads() || !split_target(header)) return false;
  const HttpUploadHandler* handler = server_.find_upload(header.path);
  if (handler == nullptr) return false;
  keep_alive_ = parser_->keep_alive() && !draining_;
  http_1_0_ = parser_->http_1_0();
  chunked_ = false;
  uploading_ = parser_->in_body();
  upload_paused_ = false;
  uploaded_lately_ = 0;
  waiting_since_ = host_.now();
  host_.check_at(waiting_since_ + limits_.message_timeout);
  parser_->hand_out_body();
  HttpRequest request = parser_->take();
  request.peer = host_.peer();
  request.tls = host_.tls_peer();
  request.connection_id = host_.connection_id();
  HttpExchangePtr exchange(exchange_ = new Exchange(*this, thread_, server_, std::move(request)));
  upload_ = server_.begin_upload(*handler, std::move(exchange));
  if (!uploading_) {
    end_upload();
  } else if (parser_->expects_continue() && exchange_ != nullptr && !exchange_->begun()) {
    out_.append("HTTP/1.1 100 Continue\r\n\r\n");
    host_.mark_dirty();
  }
  return true;
}

std::size_t Http1Session::take_upload(std::string_view bytes) {
  std::size_t at = 0;
  while (uploading_ && !upload_paused_ && !closing_) {
    std::size_t used = 0;
    const auto outcome = parser_->parse(bytes.substr(at), used);
    at += used;
    if (outcome == Http1Parser::Outcome::kMore) break;
    if (outcome == Http1Parser::Outcome::kPiece) {
      uploaded_lately_ += parser_->piece().size();
      if (upload_) upload_paused_ = !upload_->on_piece(parser_->piece());
    } else if (outcome == Http1Parser::Outcome::kRequest) {
      end_upload();
    } else {
      const bool answered_in_part = exchange_->begun();
      disconnect();
      closing_ = true;
      host_.report_closing(Guard::kProtocolError);
      if (!answered_in_part) refuse(parser_->refusal_status(), parser_->refusal_reason());
    }
  }
  return at;
}

void Http1Session::end_upload() {
  keep_alive_ = keep_alive_ && parser_->keep_alive();
  uploading_ = false;
  parser_ = std::make_unique<Http1Parser>(limits_.max_http1_header, limits_.max_http1_body);
  const std::unique_ptr<HttpUpload> upload = std::move(upload_);
  if (upload && exchange_ != nullptr) upload->on_end();
}

void Http1Session::resume_upload() {
  upload_paused_ = false;
  waiting_since_ = host_.now();
  host_.mark_dirty();
}

bool Http1Session::switch_protocols(const HttpHeaders& headers, std::unique_ptr<HttpUpload> reader) {
  if (http_1_0_ || uploading_) return false;
  keep_alive_ = true;  // for the head, which must not say "Connection: close"
  send_head(101, headers, false);
  keep_alive_ = upload_paused_ = false;
  switched_ = true;
  upload_ = std::move(reader);
  return true;
}

void Http1Session::report_fault(HttpExchange::Fault fault) {
  switch (fault) {
    case HttpExchange::Fault::kMalformed: return host_.report_closing(Guard::kProtocolError);
    case HttpExchange::Fault::kTooLarge: return host_.report_closing(Guard::kRequestTooLarge);
    case HttpExchange::Fault::kTooSlow: return host_.report_closing(Guard::kBodyTimeout);
    case HttpExchange::Fault::kNoMemory: return host_.report_closing(Guard::kTooManyRequests);
  }
}

void Http1Session::pass_switched_bytes() {
  if (parsing_ || closing_ || upload_paused_ || in_.empty()) return;
  upload_paused_ = !upload_->on_piece(std::exchange(in_, {}));
  count_memory();
}

void Http1Session::refuse(unsigned status, std::string_view reason) {
  host_.report_closing(status == 413 || status == 431 ? Guard::kRequestTooLarge : status == 503 ? Guard::kTooManyRequests : Guard::kProtocolError);
  const std::string line = std::to_string(status) + " " + std::string(http_reason(status)) + std::string(reason);
  const std::string_view body = status == 501 ? std::string_view("Unsupported transfer encoding") : line;
  out_.append("HTTP/1.1 " + line + "\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n");
  out_.append(body);
  closing_ = true;
  host_.mark_dirty();
}

void Http1Session::disconnect() {
  Exchange* exchange = std::exchange(exchange_, nullptr);
  exchange->forget_sender();
  exchange->disconnect();
  uploading_ = false;
  upload_.reset();
}

void Http1Session::send_head(unsigned status, const HttpHeaders& headers, bool streamed) {
  if (uploading_) keep_alive_ = false;  // the rest of the body is not read
  std::string head = http_1_0_ ? "HTTP/1.0 " : "HTTP/1.1 ";
  head.append(std::to_string(status)).append(" ").append(http_reason(status)).append("\r\n");
  for (const auto& [name, value] : headers) head.append(name).append(": ").append(value).append("\r\n");
  // HTTP/1.0 has no chunks. The body ends with the connection instead.
  chunked_ = streamed && !http_1_0_;
  if (chunked_) head.append("Transfer-Encoding: chunked\r\n");
  if (streamed && !chunked_) keep_alive_ = false;
  if (!keep_alive_) {
    head.append("Connection: close\r\n");
  } else if (http_1_0_) {
    head.append("Connection: keep-alive\r\n");
  }
  out_.append(head.append("\r\n"));
  host_.mark_dirty();
}

void Http1Session::send_body(std::string_view bytes) {
  if (chunked_) {
    append_chunk(out_, bytes);
  } else {
    out_.append(bytes);
  }
  host_.mark_dirty();
}

void Http1Session::send_body(SharedPiece piece) {
  if (chunked_) {
    append_chunk(out_, std::move(piece));
  } else {
    out_.append(std::move(piece));
  }
  host_.mark_dirty();
}

void Http1Session::end_response() {
  if (chunked_ && exchange_->request().method != "HEAD") out_.append(kLastChunk);
  exchange_->forget_sender();
  exchange_ = nullptr;
  answered();
}

void Http1Session::answered() {
  waiting_since_ = host_.now();
  host_.mark_dirty();
  if (!keep_alive_) {
    closing_ = true;
    return;
  }
  host_.check_at(waiting_since_ + limits_.idle_http1_timeout);
  parse();
}

void Http1Session::fill(OutBuffer& out) {
  while (!out_.empty() && !out.full()) {
    const std::string_view piece = out_.front().substr(0, out.room());
    out.append(piece);
    out_.take(piece.size());
  }
}

void Http1Session::after_fill() {
  if (exchange_ != nullptr) exchange_->check_writable();
  if (exchange_ == nullptr) upload_.reset();  // it was answered before its end, perhaps by one of its own functions
  if ((exchange_ == nullptr || uploading_ || switched_) && !closing_) parse();
  // The input may have ended while the request waited behind another one.
  if (input_ended_ && exchange_ != nullptr && exchange_->closes_at_end_of_input()) on_eof();
  count_memory();
}

void Http1Session::drain() {
  draining_ = true;
  keep_alive_ = false;
  if (exchange_ == nullptr && !parser_->begun()) closing_ = true;
}

void Http1Session::abort(CancelReason reason) {
  closing_ = true;
  if (reason != CancelReason::kShutdown) out_.clear();
  if (std::exchange(aborted_, true)) return;
  keep_alive_ = false;
  if (exchange_ != nullptr && reason == CancelReason::kShutdown) exchange_->announce_shutdown();
  if (exchange_ != nullptr) disconnect();
  upload_.reset();
}

std::optional<base::Instant> Http1Session::check_time(base::Instant at) {
  // While the server does not read, a silence is not the client's fault.
  if (thread_.io().reading_paused()) waiting_since_ = at;
  if (uploading_ && !closing_) {
    if (upload_paused_ || uploaded_lately_ >= kLeastOfBody) {
      waiting_since_ = at;
      uploaded_lately_ = 0;
    }
    if (waiting_since_ + limits_.message_timeout > at) return waiting_since_ + limits_.message_timeout;
    host_.report_closing(Guard::kBodyTimeout);
    closing_ = true;
    disconnect();
  }
  if (closing_ || exchange_ != nullptr) return std::nullopt;
  const base::Duration patience = parser_->in_body() ? limits_.message_timeout
                                  : parser_->begun() ? limits_.header_timeout
                                                     : limits_.idle_http1_timeout;
  const base::Instant due = waiting_since_ + patience;
  bool in_time = due > at;
  if (granted()) {
    const bool comes_on = parser_->received() >= std::exchange(received_at_look_, parser_->received()) + kLeastOfBody;
    in_time = in_time && (comes_on || !receive_share_.ends_stalled_call(thread_.io(), limits_.stalled_message_timeout));
  }
  if (in_time) return granted() ? std::min(due, at + limits_.stalled_message_timeout) : due;
  host_.report_closing(parser_->in_body() ? Guard::kBodyTimeout : parser_->begun() ? Guard::kHeaderTimeout : Guard::kIdleTimeout);
  closing_ = true;
  receive_share_.release(*this);
  return std::nullopt;
}

}  // namespace etcdpp::net
