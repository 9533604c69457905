#include "outgoing_call.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "basics/percent.h"
#include "grpc_link.h"

namespace etcdpp::net {
namespace {

constexpr std::size_t kMessagePrefix = 5;

std::optional<unsigned> header_number(std::string_view text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

}  // namespace

OutgoingCall::OutgoingCall(IoThread& io, const GrpcClient::Options& options, Waiting& waiting, GrpcRequest request,
                           GrpcClientHandler& handler)
    : io_(io),
      max_message_(request.max_receive_message.value_or(options.max_receive_message)),
      request_(std::move(request)),
      handler_(handler),
      waiting_(&waiting),
      place_(waiting.insert(waiting.end(), this)) {
  io_.arm(*this, std::min(io_.now() + options.connect_timeout, request_.deadline.value_or(base::Instant::max())));
}

OutgoingCall::~OutgoingCall() {
  if (destroyed_ != nullptr) *destroyed_ = true;
  leave();
}

void OutgoingCall::leave() {
  Timer::cancel();
  if (waiting_ != nullptr) std::exchange(waiting_, nullptr)->erase(place_);
  if (link_ != nullptr) std::exchange(link_, nullptr)->abandon(stream_id_);
}

void OutgoingCall::attach(GrpcLink& link, std::int32_t stream_id) {
  leave();
  link_ = &link;
  stream_id_ = stream_id;
  if (request_.deadline) io_.arm(*this, *request_.deadline);
}

void OutgoingCall::on_timer() {
  if (request_.deadline && *request_.deadline <= io_.now()) {
    return finish({StatusCode::kDeadlineExceeded, "context deadline exceeded"});
  }
  finish({StatusCode::kUnavailable, std::string(GrpcClient::kNotSent)});
}

void OutgoingCall::finish(const Status& status) {
  leave();
  ended_ = true;
  out_.clear();
  handler_.on_end(status);
}

// Sending.

void OutgoingCall::send(std::string_view message) {
  if (ended_) return;
  char prefix[kMessagePrefix] = {};
  for (int i = 0; i < 4; ++i) prefix[1 + i] = static_cast<char>(message.size() >> (24 - 8 * i) & 0xff);
  out_.append(std::string_view(prefix, sizeof prefix));
  out_.append(message);
  if (link_ != nullptr) link_->resume(stream_id_);
}

void OutgoingCall::end() {
  ended_ = true;
  if (link_ != nullptr) link_->resume(stream_id_);
}

std::size_t OutgoingCall::take(char* out, std::size_t room) {
  const std::size_t size = out_.front().copy(out, room);
  out_.take(size);
  return size;
}

// Receiving.

void OutgoingCall::pause_reading(bool paused) {
  paused_ = paused;
  if (!paused && window_owed_ > 0 && link_ != nullptr) link_->consume(stream_id_, std::exchange(window_owed_, 0));
}

void OutgoingCall::on_header(std::string_view name, std::string_view value) {
  if (name == ":status") {
    http_status_ = header_number(value).value_or(0);
  } else if (name == "grpc-status") {
    const unsigned code = header_number(value).value_or(kStatusCodes);
    code_ = code < kStatusCodes ? static_cast<StatusCode>(code) : StatusCode::kUnknown;
  } else if (name == "grpc-message" && !percent_decode(value, false, status_message_)) {
    status_message_ = value;
  }
}

Status OutgoingCall::begin_message() {
  if (in_[0] != 0) return {StatusCode::kInternal, "grpc: the server sent a compressed or malformed message"};
  std::size_t size = 0;
  for (std::size_t i = 1; i < kMessagePrefix; ++i) size = size << 8 | static_cast<unsigned char>(in_[i]);
  if (size > max_message_) {
    return {StatusCode::kResourceExhausted, "grpc: received message larger than max (" + std::to_string(size) +
                                                " vs. " + std::to_string(max_message_) + ")"};
  }
  message_size_ = size;
  in_.clear();
  in_.reserve(size);
  return {};
}

void OutgoingCall::on_data(std::string_view bytes) {
  if (http_status_ != 200) return on_remote_end();
  window_owed_ += bytes.size();
  while (!bytes.empty()) {
    const std::size_t wanted = message_size_.value_or(kMessagePrefix);
    const std::string_view part = bytes.substr(0, wanted - in_.size());
    in_.append(part);
    bytes.remove_prefix(part.size());
    if (in_.size() < wanted) break;
    if (!message_size_) {
      if (const Status status = begin_message(); !status.ok()) return finish(status);
      if (*message_size_ > 0) continue;
    }
    message_size_.reset();
    bool destroyed = false;
    destroyed_ = &destroyed;
    handler_.on_answer(std::exchange(in_, {}));
    if (destroyed) return;
    destroyed_ = nullptr;
  }
  pause_reading(paused_);
}

void OutgoingCall::on_remote_end() {
  if (!code_) {
    const bool busy = http_status_ == 429 || (http_status_ >= 502 && http_status_ <= 504);
    return finish({busy ? StatusCode::kUnavailable : StatusCode::kUnknown,
                   "the server answered with HTTP status " + std::to_string(http_status_) + " and no gRPC status"});
  }
  const bool in_message = message_size_ || !in_.empty();
  if (*code_ == StatusCode::kOk && in_message) return finish({StatusCode::kInternal, "unexpected EOF"});
  finish({*code_, std::move(status_message_)});
}

}  // namespace etcdpp::net
