#include "local_call.h"

#include <algorithm>
#include <utility>

#include <etcdpp/base/assert.h>

namespace etcdpp::server {

namespace {

/// A long answer is made in pieces, and a turn of the thread makes only so much of it.
constexpr std::size_t kMadeAtOnce = 16 * 1024;
constexpr std::size_t kMadePerTurn = 256 * 1024;

}  // namespace

LocalCall::LocalCall(net::IoThread& thread, const net::GrpcMethod& method, Origin origin, std::size_t max_answer, std::unique_ptr<Receiver> caller)
    : thread_(thread), method_(method), origin_(std::move(origin)), max_answer_(max_answer), started_at_(thread.now()), caller_(std::move(caller)) {}

net::CallRef LocalCall::start(net::IoThread& thread, const net::GrpcMethod& method, Origin origin, std::string_view request, std::size_t max_answer,
                              std::unique_ptr<Receiver> caller) {
  ETCDPP_ASSERT(thread.is_current(), "a call was made outside of its I/O thread");
  auto* call = new LocalCall(thread, method, std::move(origin), max_answer, std::move(caller));
  net::CallRef started(*call);
  if (method.kind != net::MethodKind::kBidiStream) {
    method.unary(call->ref(), request);
    return started;
  }
  call->stream_ = method.stream(*call);
  if (call->done()) call->drop_stream();
  else call->stream_->on_message(request);
  return started;
}

// What the service does with the call.

void LocalCall::send_message(std::string message) {
  const std::uint64_t length = message.size();
  enqueue({.bytes = std::move(message), .length = length, .producer = nullptr});
}

void LocalCall::send_message(std::string head, std::vector<net::SharedPiece> tail) {
  for (const net::SharedPiece& part : tail) head += part.view();
  send_message(std::move(head));
}

void LocalCall::send_large(std::uint64_t length, std::unique_ptr<net::MessageProducer> producer) {
  enqueue({.bytes = {}, .length = length, .producer = std::move(producer)});
}

void LocalCall::enqueue(Message message) {
  if (done()) return;
  ETCDPP_ASSERT(thread_.is_current(), "a call was used outside of its I/O thread");
  if (message.length > max_answer_)
    return finish(net::StatusCode::kResourceExhausted, "grpc: received message larger than max (" + std::to_string(message.length) + " vs. " +
                                                           std::to_string(max_answer_) + ")");
  pending_bytes_ += message.length;
  above_low_water_ |= pending_bytes_ > low_water_;
  waiting_.push_back(std::move(message));
  pass_on_later();
}

void LocalCall::finish(net::StatusCode code, std::string_view message) {
  if (done()) return;
  ETCDPP_ASSERT(thread_.is_current(), "a call was used outside of its I/O thread");
  end_handler({code, std::string(message)});
}

void LocalCall::abort(net::Status status) {
  if (!open_) return;
  pending_bytes_ = 0;
  // The destructor of a producer may use the call.
  const std::deque<Message> dropped = std::exchange(waiting_, {});
  end_handler(std::move(status));
}

void LocalCall::end_handler(net::Status status) {
  finished_ = true;
  status_ = std::move(status);
  on_writable_ = nullptr;
  drop_stream();
  pass_on_later();
}

void LocalCall::drop_stream() {
  // One of its functions may be running.
  if (stream_) thread_.post([call = ref(), stream = std::move(stream_)] {});
}

void LocalCall::set_on_cancelled(std::move_only_function<void(net::CancelReason)> callback) {
  if (!done()) on_cancelled_ = std::move(callback);
}

void LocalCall::set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) {
  if (done()) return;
  low_water_ = low_water;
  above_low_water_ = pending_bytes_ > low_water;
  on_writable_ = std::move(callback);
}

// What the caller gets.

void LocalCall::pass_on_later() {
  if (!open_ || std::exchange(task_posted_, true)) return;
  thread_.post([call = ref(), this] {
    task_posted_ = false;
    pass_on();
  });
}

void LocalCall::pass_on() {
  while (open_ && !waiting_.empty()) {
    if (!complete(waiting_.front())) return;
    Message message = std::move(waiting_.front());
    waiting_.pop_front();
    pending_bytes_ -= message.length;
    passing_on_ = true;
    caller_->on_answer(*this, std::move(message.bytes));
    passing_on_ = false;
  }
  if (open_ && !finished_) return note_room();
  if (open_) caller_->on_end(status_);
  close();
}

bool LocalCall::complete(Message& message) {
  const std::size_t made_before = message.bytes.size();
  while (message.bytes.size() < message.length) {
    const std::size_t size = message.bytes.size();
    if (size - made_before >= kMadePerTurn) {
      pass_on_later();
      return false;
    }
    const std::size_t room = std::min<std::size_t>(kMadeAtOnce, message.length - size);
    message.bytes.resize(size + room);
    const auto made = message.producer->produce(message.bytes.data() + size, room);
    if (!made) {
      abort(made.error());
      return false;
    }
    message.bytes.resize(size + *made);
    if (*made == 0) return false;  // resume_producer() continues
  }
  return true;
}

void LocalCall::note_room() {
  if (!on_writable_ || !above_low_water_ || pending_bytes_ > low_water_) return;
  above_low_water_ = false;
  // The callback may replace itself.
  auto callback = std::exchange(on_writable_, nullptr);
  callback();
  if (!done() && !on_writable_) on_writable_ = std::move(callback);
}

// The end.

void LocalCall::cancel() {
  if (!open_) return;
  const net::CallRef keep = ref();
  open_ = false;
  if (!finished_) {
    cancelled_ = true;
    if (stream_) stream_->on_cancelled(net::CancelReason::kClientCancelled);
    drop_stream();
    if (auto callback = std::exchange(on_cancelled_, nullptr)) callback(net::CancelReason::kClientCancelled);
  }
  if (!passing_on_) close();
}

void LocalCall::close() {
  open_ = false;
  pending_bytes_ = 0;
  // All of these may own something that refers to the call.
  const std::deque<Message> dropped = std::exchange(waiting_, {});
  on_cancelled_ = nullptr;
  on_writable_ = nullptr;
  caller_.reset();
  destroy_if_unused();
}

void LocalCall::on_unreferenced() {
  // The handler of a unary call has released it without an answer. This happens when its server has stopped.
  if (!done() && method_.kind != net::MethodKind::kBidiStream) finish(net::StatusCode::kUnavailable, "etcdserver: server stopped");
  destroy_if_unused();
}

void LocalCall::destroy_if_unused() {
  if (open_ || referenced() || std::exchange(destroying_, true)) return;
  thread_.post([this] {
    destroying_ = false;
    if (!referenced()) delete this;
  });
}

}  // namespace etcdpp::server
