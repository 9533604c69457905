#include "websocket.h"

#include <algorithm>

#include "websocket_handshake.h"

namespace etcdpp::gateway {
namespace {

/// While more bytes than this wait for the client, only one pong is among them.
constexpr std::size_t kRoomForPongs = 16 * 1024;

net::HttpExchange::Fault fault_behind(Closure::Code code) {
  using enum net::HttpExchange::Fault;
  if (code == Closure::kTooLarge) return kTooLarge;
  if (code == Closure::kTooSlow) return kTooSlow;
  return code == Closure::kTryLater ? kNoMemory : kMalformed;
}

}  // namespace

/// Takes the bytes of the connection, which owns it.
class WebSocket::Reader final : public net::HttpUpload {
 public:
  explicit Reader(std::weak_ptr<WebSocket*> socket) : socket_(std::move(socket)) {}

  bool on_piece(std::string_view bytes) override {
    if (WebSocket* const socket = find()) {
      socket->in_.append(bytes);
      socket->read_frames();
    }
    const WebSocket* const socket = find();
    return socket == nullptr || !socket->message_;
  }
  void on_end() override {}

 private:
  WebSocket* find() const {
    const auto socket = socket_.lock();
    return socket ? *socket : nullptr;
  }

  const std::weak_ptr<WebSocket*> socket_;
};

WebSocket::Pointer WebSocket::accept(net::HttpExchangePtr exchange, std::size_t max_message) {
  auto headers = answer_handshake(exchange->request());
  if (!headers) {
    exchange->respond(std::move(headers.error()));
    return nullptr;
  }
  Pointer socket(new WebSocket(std::move(exchange), max_message));
  if (!socket->connection_->switch_protocols(*headers, std::make_unique<Reader>(socket->self_))) {
    socket->connection_->respond(net::HttpResponse::text(400, "A WebSocket needs HTTP/1.1.\n"));
    return nullptr;
  }
  return socket;
}

WebSocket::WebSocket(net::HttpExchangePtr connection, std::size_t max_message)
    : connection_(std::move(connection)),
      thread_(static_cast<net::IoThread&>(connection_->executor())),  // those who serve HTTP are I/O threads
      self_(std::make_shared<WebSocket*>(this)),
      request_(connection_->take_request()),
      parser_(max_message) {
  move_token_to_authorization(request_);
  connection_->set_on_closed([this] { on_gone(); });
}

WebSocket::~WebSocket() {
  WebSocket::end();
  if (counted_ != 0) thread_.local<Held>().bytes -= counted_;
}

// Receiving.

void WebSocket::receive(std::move_only_function<void(std::string)> receiver) {
  if (closed()) return;
  receiver_ = std::move(receiver);
  read_frames_soon();
}

void WebSocket::ignore_messages() {
  ignoring_ = true;
  read_frames_soon();
}

void WebSocket::read_frames_soon() {
  if (!message_) return;
  thread_.post([weak = std::weak_ptr(self_)] {
    if (weak.expired()) return;
    WebSocket& socket = **weak.lock();
    socket.read_frames();
  });
}

void WebSocket::read_frames() {
  const std::weak_ptr alive(self_);
  std::string_view rest = in_;
  while (!closed() && (message_ ? receiver_ || ignoring_ : !rest.empty())) {
    if (message_) {
      std::string message = *std::exchange(message_, std::nullopt);
      if (auto receiver = std::exchange(receiver_, nullptr)) receiver(std::move(message));
      if (alive.expired()) return;
      continue;
    }
    const FrameParser::Outcome outcome = parser_.parse(rest);
    if (outcome == FrameParser::Outcome::kClose) return close(parser_.closure());
    if (outcome == FrameParser::Outcome::kPing) answer_ping();
    if (outcome == FrameParser::Outcome::kMessage) {
      message_ = parser_.take_message();
      Timer::cancel();
    }
  }
  if (closed()) return;
  std::string(rest).swap(in_);
  if (!count_memory()) return close({Closure::kTryLater, "too many long messages are being received"});
  if (parser_.held_bytes() > kSmallMessage && !armed()) thread_.arm(*this, thread_.now() + kMessageTime);
  if (!message_) connection_->resume_upload();
}

bool WebSocket::count_memory() {
  const std::size_t size = message_ ? message_->capacity() : parser_.held_bytes();
  const std::size_t before = std::exchange(counted_, size > kSmallMessage ? size : 0);
  Held& held = thread_.local<Held>();
  held.bytes = held.bytes - before + counted_;
  // A message that is alone may have any size that the parser allows.
  return counted_ <= before || held.bytes <= kMaxHeld || held.bytes == counted_;
}

void WebSocket::answer_ping() {
  const std::size_t pending = pending_send_bytes();
  if (pending > kRoomForPongs && written_at_pong_ + pending > written_) return;
  send_frame(Opcode::kPong, true, parser_.ping());
  written_at_pong_ = written_;
}

void WebSocket::on_timer() {
  close({Closure::kTooSlow, "the message has not arrived in time"});
}

// Sending.

void WebSocket::send_frame(Opcode opcode, bool last, std::string_view payload) {
  const std::string header = frame_header(opcode, last, payload.size());
  connection_->write(header);
  connection_->write(payload);
  written_ += header.size() + payload.size();
}

void WebSocket::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t size = std::min(bytes.find('\n'), bytes.size());
    const bool last = size < bytes.size();
    send_frame(std::exchange(in_line_, !last) ? Opcode::kContinuation : Opcode::kText, last, bytes.substr(0, size));
    bytes.remove_prefix(size + (last ? 1 : 0));
  }
}

void WebSocket::respond(net::HttpResponse response) {
  response.body.append(response.shared_body.view());
  if (!response.body.ends_with('\n')) response.body.push_back('\n');
  write(response.body);
  end();
}

// The end.

void WebSocket::end() {
  Timer::cancel();
  if (in_line_) write("\n");
  connection_->write(close_frame({}));
  connection_->end();
}

void WebSocket::close(const Closure& closure) {
  if (closure.code != Closure::kNormal) connection_->report_fault(fault_behind(closure.code));
  connection_->write(close_frame(closure));
  connection_->end();
  on_gone();
}

void WebSocket::on_gone() {
  Timer::cancel();
  const auto receiver = std::exchange(receiver_, nullptr);
  if (auto callback = std::exchange(on_closed_, nullptr)) callback();
}

}  // namespace etcdpp::gateway
