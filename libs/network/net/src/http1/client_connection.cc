#include "client_connection.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <utility>

#include <etcdpp/base/assert.h>

namespace etcdpp::net {
namespace {

/// How much one connection may read and write in a turn, so that the others get their turn.
constexpr int kReadsOfClient = 4;
constexpr std::size_t kWrittenPerTurn = 1u << 20;
constexpr std::size_t kPiecesPerWrite = 64;

std::string for_time(base::Duration time) { return " for " + std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms"; }

}  // namespace

ClientPool::~ClientPool() {
  while (!idle_.empty()) idle_.begin()->second.back()->close();
}

ClientConnection* ClientPool::take(const std::string& address, base::Instant used_since) {
  const auto place = idle_.find(address);
  if (place == idle_.end()) return nullptr;
  ClientConnection* const newest = place->second.back();
  if (newest->last_read() < used_since) return nullptr;
  forget(*newest);
  return newest;
}

void ClientPool::keep(ClientConnection& connection) {
  std::vector<ClientConnection*>& idle = idle_[connection.address()];
  idle.push_back(&connection);
  if (idle.size() > most_idle) idle.front()->close();
}

void ClientPool::forget(ClientConnection& connection) {
  const auto place = idle_.find(connection.address());
  if (place == idle_.end()) return;
  std::erase(place->second, &connection);
  if (place->second.empty()) idle_.erase(place);
}

ClientFlushes::ClientFlushes(IoThread& io) : io_(io) {
  io.local<ThreadState>();  // its connections write first, because they may call handlers that send requests
  io.on_write_phase([this] {
    flushing_.swap(dirty_);
    bool called = false;
    for (std::size_t i = 0; i < flushing_.size(); ++i) {
      if (flushing_[i] != nullptr) called |= flushing_[i]->flush();
    }
    flushing_.clear();
    // What handlers have written leaves in the next turn.
    if (called || !dirty_.empty()) io_.turn_again();
  });
}

void ClientFlushes::forget(ClientConnection& connection) {
  std::erase(dirty_, &connection);
  std::replace(flushing_.begin(), flushing_.end(), &connection, static_cast<ClientConnection*>(nullptr));
}

ClientConnection::ClientConnection(IoThread& io, ClientPool& pool, std::string address, std::unique_ptr<ByteStream> stream, base::Duration idle_time)
    : io_(io), thread_(io.local<ThreadState>()), flushes_(io.local<ClientFlushes>()), pool_(pool), address_(std::move(address)), stream_(std::move(stream)),
      idle_time_(idle_time) {
  update_interest();
}

ClientConnection::~ClientConnection() { ETCDPP_ASSERT(closed_, "an open connection to another server was destroyed"); }

void ClientConnection::send(SendQueue request, bool complete, bool is_head, const ClientTimeouts& timeouts, HttpClientHandler& handler) {
  if (requests_++ == 0 || timeouts.write != timeouts_.write) set_tcp_options(stream_->fd(), timeouts.write);
  timeouts_ = timeouts;
  handler_ = &handler;
  parser_.emplace(is_head);
  response_begun_ = false;
  complete_ = complete;
  out_ = std::move(request);
  write_since_ = io_.now();
  mark_dirty();
  watch_time();
}

void ClientConnection::end() {
  if (std::exchange(complete_, true) || write_failed_) return;
  out_.append(kLastChunk);
  out_grows();
}

void ClientConnection::out_grows() {
  if (!socket_full_) write_since_ = io_.now();
  mark_dirty();
  watch_time();
}

void ClientConnection::pause_reading(bool paused) {
  if (paused) {
    paused_ = true;
    resuming_ = false;
    update_interest();
  } else if (paused_ && !std::exchange(resuming_, true)) {
    mark_dirty();
  }
}

void ClientConnection::mark_dirty() {
  if (!closed_ && !std::exchange(dirty_, true)) flushes_.add(*this);
}

void ClientConnection::update_interest() {
  if (closed_) return;
  if (!paused_ && stream_->has_unread()) mark_dirty();
  const std::uint32_t wanted = (paused_ ? 0u : std::uint32_t{EPOLLIN}) | (socket_full_ ? std::uint32_t{EPOLLOUT} : 0u);
  if (!watched_ && !paused_) {
    io_.add_fd(stream_->fd(), wanted, *this);
    watched_ = true;
  } else if (watched_ && wanted != interest_) {
    io_.change_fd(stream_->fd(), wanted, *this);
  }
  interest_ = wanted;
}

void ClientConnection::on_ready(std::uint32_t events) {
  if (closed_) return;
  if (events & EPOLLOUT) {
    socket_full_ = false;
    mark_dirty();
  }
  if (paused_ && (events & (EPOLLERR | EPOLLHUP))) {
    // The connection is broken, but what came before may still be read after the pause. Until then, epoll would report it
    // without end.
    io_.remove_fd(stream_->fd());
    watched_ = false;
  } else if (!paused_ && (events & (EPOLLIN | EPOLLERR | EPOLLHUP))) {
    read_some();
  }
  update_interest();
}

void ClientConnection::read_some() {
  for (int i = 0; i < kReadsOfClient && !closed_ && !paused_; ++i) {
    const IoResult got = stream_->read(thread_.read_buffer(), ThreadState::kReadBuffer);
    if (got.state == IoState::kWouldBlock) return;
    if (got.state == IoState::kClosed) return on_eof();
    if (handler_ == nullptr) return close();  // nobody has asked for these bytes
    response_begun_ = true;
    read_since_ = io_.now();
    take({thread_.read_buffer(), got.bytes});
    if (got.bytes < ThreadState::kReadBuffer) return;
  }
}

void ClientConnection::take(std::string_view bytes) {
  std::string kept = std::exchange(in_, {});
  if (!kept.empty()) bytes = kept.append(bytes);
  const std::size_t size = bytes.size();
  while (!paused_) {
    std::size_t used = 0;
    const auto outcome = parser_->parse(bytes, used);
    bytes.remove_prefix(used);
    if (outcome == Http1ResponseParser::Outcome::kMore) break;
    if (outcome == Http1ResponseParser::Outcome::kMalformed) return fail(ConnectFault::kNotHttp, "response: " + std::string(parser_->why()));
    // After a refusal, the next request looks up the name again: it may stand for another machine by now.
    if (outcome == Http1ResponseParser::Outcome::kEnd) return end_response(bytes.empty() && parser_->keep_alive() && parser_->status() < 400);
    if (outcome == Http1ResponseParser::Outcome::kHead) {
      handler_->on_head(parser_->status(), parser_->headers());
    } else {
      handler_->on_body(parser_->piece());
    }
    if (closed_) return;  // the handler has destroyed its call
  }
  if (bytes.empty()) return;
  if (kept.empty()) {
    in_ = bytes;
  } else {
    kept.erase(0, size - bytes.size());
    in_ = std::move(kept);
  }
}

void ClientConnection::on_eof() {
  if (handler_ == nullptr) return close();
  if (const std::string why = stream_->failure(); !why.empty()) return fail(stream_->fault(), std::string(HttpClient::kTlsFailed) + why);
  if (response_begun_ && parser_->finish() == Http1ResponseParser::Outcome::kEnd) return end_response(false);
  met_close_ = !response_begun_ && requests_ > 1;
  fail(ConnectFault::kClosed, response_begun_ ? "response: " + std::string(parser_->why()) : "the server closed the connection without an answer");
}

void ClientConnection::end_response(bool reusable) {
  HttpClientHandler* const handler = std::exchange(handler_, nullptr);
  if (reusable && complete_ && pending_bytes() == 0 && !write_failed_) {
    io_.arm(*this, io_.now() + idle_time_);
    pool_.keep(*this);
  } else {
    close();
  }
  handler->on_end();
}

void ClientConnection::fail(ConnectFault fault, const std::string& why) {
  fault_ = fault;
  HttpClientHandler* const handler = std::exchange(handler_, nullptr);
  close();
  handler->on_failed(why);
}

void ClientConnection::close() {
  if (std::exchange(closed_, true)) return;
  handler_ = nullptr;
  cancel();
  if (watched_) io_.remove_fd(stream_->fd());
  flushes_.forget(*this);
  pool_.forget(*this);
  io_.retire(std::unique_ptr<FdHandler>(this));
}

bool ClientConnection::flush() {
  dirty_ = false;
  bool called = false;
  if (std::exchange(resuming_, false)) {
    paused_ = false;
    read_since_ = io_.now();
    called = true;
    take({});
    if (closed_) return true;
  }
  if (!paused_ && stream_->has_unread()) {
    called = true;
    read_some();
    if (closed_) return true;
  }
  const bool progress = !socket_full_ && write_some();
  if (progress) write_since_ = io_.now();
  if (progress && pending_bytes() == 0 && complete_) read_since_ = io_.now();
  update_interest();
  if (handler_ != nullptr) watch_time();
  if (!progress || complete_ || pending_bytes() > HttpClient::kLowWater || handler_ == nullptr) return called;
  handler_->on_writable();
  return true;
}

bool ClientConnection::write_some() {
  IoResult put = stream_->flush();
  std::size_t written = put.bytes;
  while (put.state == IoState::kOk && !out_.empty() && written < kWrittenPerTurn) {
    std::array<iovec, kPiecesPerWrite> pieces;
    const std::size_t n = out_.gather(pieces, kWrittenPerTurn - written);
    put = stream_->write_pieces({pieces.data(), n});
    if (put.state == IoState::kOk) out_.take(put.bytes);
    written += put.bytes;
  }
  if (put.state == IoState::kClosed) {
    // The server may have answered before it closed the connection.
    write_failed_ = true;
    out_.clear();
    return true;
  }
  socket_full_ = put.state == IoState::kWouldBlock || stream_->unsent() > 0;
  if (!socket_full_ && !out_.empty()) mark_dirty();
  return written > 0;
}

std::optional<base::Instant> ClientConnection::read_due() const {
  if (!complete_ || pending_bytes() > 0 || paused_ || timeouts_.read == base::Duration::zero()) return std::nullopt;
  return read_since_ + timeouts_.read;
}

std::optional<base::Instant> ClientConnection::write_due() const {
  if (pending_bytes() == 0 || timeouts_.write == base::Duration::zero()) return std::nullopt;
  return write_since_ + timeouts_.write;
}

void ClientConnection::watch_time() {
  const auto read = read_due(), write = write_due();
  if (!read && !write) return;
  const base::Instant next = std::min(read.value_or(base::Instant::max()), write.value_or(base::Instant::max()));
  if (!armed() || next < due()) io_.arm(*this, next);
}

void ClientConnection::on_timer() {
  if (handler_ == nullptr) return close();
  const base::Instant now = io_.now();
  if (const auto due = write_due(); due && *due <= now) return fail(ConnectFault::kSilent, "write: the server accepted nothing" + for_time(timeouts_.write));
  if (const auto due = read_due(); due && *due <= now) return fail(ConnectFault::kSilent, "read: the server sent nothing" + for_time(timeouts_.read));
  watch_time();
}

}  // namespace etcdpp::net
