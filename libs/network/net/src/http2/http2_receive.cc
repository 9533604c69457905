// The receiving half of Http2Call. It turns DATA frames into messages, with limits for size, time and memory.

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstring>

#include <etcdpp/net/gzip.h>

#include "http2_call.h"
#include "http2_session.h"
#include "loop/thread_state.h"

namespace etcdpp::net {
void Http2Call::arm_timer() {
  auto due = base::Instant::max();
  if (deadline_) due = *deadline_;
  const bool awaits_message = !dispatched_ && (method_->kind != MethodKind::kBidiStream || prefix_have_ > 0);
  if (awaits_message) due = std::min(due, message_since_ + session_->limits().message_timeout);
  if (granted()) due = std::min(due, thread_.io().now() + session_->limits().stalled_message_timeout);
  if (due == base::Instant::max()) {
    Timer::cancel();
  } else {
    thread_.io().arm(*this, due);
  }
}

void Http2Call::on_timer() {
  const base::Instant now = thread_.io().now();
  if (!attached_) return;
  if (finish_requested_) {
    // The answer waits for the client's window. If the client does not open its window, or only by a few bytes at a
    // time, the call ends.
    const base::Duration longest = session_->limits().write_timeout;
    if (taken_at_ + longest > now) return thread_.io().arm(*this, taken_at_ + longest);
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(longest).count();
    return abort({StatusCode::kUnavailable, "the answer was given up, since the client took nothing of it for " + std::to_string(seconds) + " s"});
  }
  if (deadline_ && *deadline_ <= now) return cancel_call(CancelReason::kDeadlineExceeded);
  const bool awaits_message = !dispatched_ && (method_->kind != MethodKind::kBidiStream || prefix_have_ > 0);
  if (awaits_message && message_since_ + session_->limits().message_timeout <= now) {
    return fail_receive(StatusCode::kDeadlineExceeded, "the request's message did not arrive in time");
  }
  if (granted()) {
    const bool comes_on = part_.size() >= std::exchange(part_at_look_, part_.size()) + kLeastProgress;
    if (!comes_on && session_->receive_share().ends_stalled_call(thread_.io(), session_->limits().stalled_message_timeout)) {
      return fail_receive(StatusCode::kDeadlineExceeded, "the request's message stopped arriving while others waited for its memory");
    }
  }
  arm_timer();
}

bool Http2Call::receiving_paused() {
  if (receive_paused_) return true;
  if (method_ == nullptr) return false;
  // While much data is unread, a client that sends requests without reading is stopped by its own window.
  if (method_->kind == MethodKind::kBidiStream) return pending_ > kAnswersHoldRequests || (pending_ > 0 && session_->streams_crowded());
  return !dispatched_ && !session_->has_room_for_answer(*this);
}

void Http2Call::hold(std::string_view bytes) {
  held_.append(bytes);
  count_request_memory();
  if (!session_->held_requests().has_room()) {
    std::string().swap(held_);
    fail_receive(StatusCode::kResourceExhausted, "etcdserver: too many requests wait until earlier answers are read");
  }
}

void Http2Call::on_data(const char* bytes, std::size_t size) {
  const std::string_view chunk(bytes, size);
  if (discard_input_) return session_->consume(stream_id_, size);
  // Data that was held back comes first, even if the reason for that has just ended.
  if (receiving_paused() || !held_.empty()) {
    hold(chunk);
    return;
  }
  feed(chunk);
}

void Http2Call::feed(std::string_view bytes) {
  CallRef keep(*this);
  std::size_t taken = 0;
  while (taken < bytes.size() && !discard_input_ && attached_) {
    if (receiving_paused()) {
      hold(bytes.substr(taken));
      break;
    }
    if (prefix_have_ < sizeof prefix_) {
      const std::size_t n = std::min(sizeof prefix_ - prefix_have_, bytes.size() - taken);
      std::memcpy(prefix_ + prefix_have_, bytes.data() + taken, n);
      prefix_have_ += static_cast<std::uint8_t>(n);
      taken += n;
      if (prefix_have_ < sizeof prefix_) {
        message_since_ = thread_.io().now();
        break;
      }
      if (!begin_message()) break;
      const std::string_view rest = bytes.substr(taken);
      if (rest.size() >= message_size_) {
        taken += message_size_;
        deliver(rest.substr(0, message_size_));
      } else {
        message_since_ = thread_.io().now();
        if (session_->receive_share().ask(*this, message_size_)) on_receive_begun();
      }
      continue;
    }
    const std::size_t n = std::min<std::size_t>(message_size_ - part_.size(), bytes.size() - taken);
    part_.append(bytes.substr(taken, n));
    taken += n;
    if (part_.size() == message_size_) {
      // A unary call keeps its grant until the handler has said whether the request is queued.
      if (waiting() || method_->kind == MethodKind::kBidiStream) settle_receive_budget();
      deliver(part_);
      if (granted()) session_->receive_share().release(*this);
      part_.clear();
      if (queued_) std::string().swap(part_);
    }
  }
  if (!attached_) return;
  if (discard_input_) taken = bytes.size();
  if (prefix_have_ > 0 && !dispatched_ && !finish_requested_ && method_->kind == MethodKind::kBidiStream) arm_timer();
  give_window_back(taken);
}

bool Http2Call::begin_message() {
  message_compressed_ = prefix_[0] != 0;
  message_size_ = static_cast<std::uint32_t>(static_cast<unsigned char>(prefix_[1])) << 24 |
                  static_cast<std::uint32_t>(static_cast<unsigned char>(prefix_[2])) << 16 |
                  static_cast<std::uint32_t>(static_cast<unsigned char>(prefix_[3])) << 8 | static_cast<unsigned char>(prefix_[4]);
  const std::size_t max = session_->limits().max_receive_message;
  if (message_size_ > max) {
    fail_receive(StatusCode::kResourceExhausted,
                 "grpc: received message larger than max (" + std::to_string(message_size_) + " vs. " + std::to_string(max) + ")");
    return false;
  }
  if (static_cast<unsigned char>(prefix_[0]) > 1) {
    fail_receive(StatusCode::kInternal,
                 "grpc: received unexpected payload format " + std::to_string(static_cast<unsigned char>(prefix_[0])));
    return false;
  }
  if (message_compressed_ && encoding_ == Encoding::kIdentity) {
    fail_receive(StatusCode::kInternal, "grpc: compressed flag set with identity or empty encoding");
    return false;
  }
  return true;
}

void Http2Call::deliver(std::string_view message) {
  prefix_have_ = 0;
  std::string plain;
  if (message_compressed_) {
    const std::size_t max = session_->limits().max_receive_message;
    const Gunzip outcome = gunzip(message, max, plain);
    session_->count_decoded(outcome == Gunzip::kTooLarge ? max : plain.size());
    switch (outcome) {
      case Gunzip::kOk: break;
      case Gunzip::kTooLarge:
        return fail_receive(StatusCode::kResourceExhausted, "grpc: received message after decompression larger than max " + std::to_string(max));
      case Gunzip::kMalformed:
        return fail_receive(StatusCode::kInternal, "grpc: failed to decompress the message: gzip: invalid data");
    }
    message = plain;
  }
  const GrpcServer& server = session_->server();
  if (GrpcObserver* observer = server.observer()) observer->on_received(*method_, message.size(), thread_.io().index());
  if (method_->kind == MethodKind::kBidiStream) {
    if (stream_) stream_->on_message(message);
    return;
  }
  dispatched_ = discard_input_ = true;
  request_bytes_ = static_cast<std::uint32_t>(message.size());
  message.copy(request_head_.data(), request_head_.size());
  arm_timer();
  const Status status = server.intercept(*this);
  if (!status.ok()) return finish(status);
  method_->unary(CallRef(*this), message);
}

void Http2Call::on_remote_end() {
  remote_closed_ = true;
  if (held_.empty()) handle_end();
}

void Http2Call::handle_end() {
  if (std::exchange(end_handled_, true) || finish_requested_ || method_ == nullptr) return;
  if (method_->kind != MethodKind::kBidiStream) {
    if (dispatched_) return;
    // These are the codes of grpc-go. It reads a unary message itself, but the messages of a stream in the handler.
    const StatusCode code = method_->kind == MethodKind::kUnary ? StatusCode::kUnknown : StatusCode::kInternal;
    return fail_receive(code, prefix_have_ == sizeof prefix_ ? "unexpected EOF" : "EOF");
  }
  if (prefix_have_ > 0) return fail_receive(StatusCode::kInternal, "unexpected EOF");
  if (stream_) stream_->on_half_close();
}

void Http2Call::fail_receive(StatusCode code, std::string_view message) {
  discard_input_ = true;
  settle_receive_budget();
  if (finish_requested_) return;
  tell_stream_failed(GrpcObserver::Direction::kReceive);
  cancelled_ = true;
  std::unique_ptr<GrpcStream> stream = std::move(stream_);
  end_call(code, message);
  stream_ = std::move(stream);
  notify_cancelled(CancelReason::kBadMessage);
}

void Http2Call::give_window_back(std::size_t bytes) {
  if (bytes == 0 || !attached_) return;
  if (!waiting()) return session_->consume(stream_id_, bytes);
  window_owed_ += bytes;
  thread_.waiting_bytes += bytes;
  // Hundreds of honest clients may send a large message at the same time, and each has one window of it here.
  if (message_size_ > kShortMessage && thread_.waiting_bytes > session_->receive_share().max_waiting_bytes()) {
    discard_input_ = true;
    settle_receive_budget();
    session_->reset(stream_id_, NGHTTP2_REFUSED_STREAM);
  }
}

void Http2Call::on_receive_begun() {
  part_at_look_ = 0;
  // A stream keeps its window, because its next message has no memory yet.
  if (method_->kind != MethodKind::kBidiStream) session_->widen_window(stream_id_, sizeof prefix_ + message_size_);
  arm_timer();
}

void Http2Call::on_granted() {
  thread_.waiting_bytes -= window_owed_;
  if (attached_) session_->consume(stream_id_, window_owed_);
  window_owed_ = 0;
  if (attached_ && granted()) on_receive_begun();
}

void Http2Call::set_queued(bool queued) {
  // Flow control cannot hold back a message that fits into the initial window of its stream.
  if (queued && (done() || request_bytes_ <= session_->limits().stream_window)) return;
  if (std::exchange(queued_, queued) == queued || session_ == nullptr) return;
  if (queued) session_->receive_share().add_queued(request_bytes_);
  else session_->receive_share().remove_queued(request_bytes_);
}

void Http2Call::settle_receive_budget() {
  set_queued(false);
  if (session_ == nullptr || (!granted() && !waiting())) return;
  const bool waited = waiting();
  session_->receive_share().release(*this);
  if (waited) on_granted();
}

void Http2Call::pause_receiving(bool paused) {
  receive_paused_ = paused;
  if (!paused) resume_receiving();
}

void Http2Call::resume_receiving() {
  if (!attached_ || receiving_paused()) return;
  CallRef keep(*this);
  if (!held_.empty()) {
    const std::string held = std::exchange(held_, {});
    count_request_memory();
    feed(held);
  }
  if (attached_ && remote_closed_ && held_.empty()) handle_end();
}

}  // namespace etcdpp::net
