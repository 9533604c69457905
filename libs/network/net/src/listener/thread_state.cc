#include "loop/thread_state.h"

#include <algorithm>
#include <ctime>

#include "connection.h"
#include "http2/http2_call.h"

namespace etcdpp::net {

ThreadState::ThreadState(IoThread& io) : io_(io), read_buffer_(std::make_unique_for_overwrite<char[]>(kReadBuffer)) {
  io_.on_write_phase([this] { write_phase(); });
  io_.on_pause_change([this](bool) {
    for (Connection* connection : connections_) connection->update_interest();
  });
}

ThreadState::~ThreadState() = default;

void ThreadState::adopt(Connection& connection) {
  connection.place = connections_.size();
  connections_.push_back(&connection);
}

void ThreadState::forget(Connection& connection, bool dirty) {
  connections_.back()->place = connection.place;
  connections_[connection.place] = connections_.back();
  connections_.pop_back();
  if (dirty) std::erase(dirty_, &connection);
  std::replace(flushing_.begin(), flushing_.end(), &connection, static_cast<Connection*>(nullptr));
  std::replace(with_unread_.begin(), with_unread_.end(), &connection, static_cast<Connection*>(nullptr));
}

void ThreadState::read_soon(Connection& connection) {
  with_unread_.push_back(&connection);
  if (with_unread_.size() == 1) io_.post([this] { read_unread(); });
}

void ThreadState::read_unread() {
  // Connections that ask again wait for the next task.
  const std::size_t count = with_unread_.size();
  for (std::size_t i = 0; i < count; ++i) {
    if (with_unread_[i] != nullptr) with_unread_[i]->read_unread();
  }
  with_unread_.erase(with_unread_.begin(), with_unread_.begin() + static_cast<std::ptrdiff_t>(count));
  if (!with_unread_.empty()) io_.post([this] { read_unread(); });
}

std::size_t ThreadState::bytes_for_each() const {
  return std::max(kLeastBytesForEach, kBytesPerTurn / std::max<std::size_t>(flushing_.size(), 1));
}

void ThreadState::write_phase() {
  flushing_.swap(dirty_);
  for (std::size_t i = 0; i < flushing_.size(); ++i) {
    if (flushing_[i] != nullptr) flushing_[i]->flush();
  }
  flushing_.clear();
  if (!ended_streams_.empty()) std::exchange(ended_streams_, {}).clear();
  // Callbacks of this phase may have produced more data. It is sent in the next turn, after the other sockets have been
  // read.
  if (!dirty_.empty()) io_.turn_again();
  if (unread_answers_ && unread_answers_->crowded() && !armed()) io_.arm(*this, io_.now() + reader_patience_);
}

void ThreadState::on_timer() {
  if (!unread_answers_->crowded()) return;
  const std::vector<Connection*> all = connections_;
  for (Connection* connection : all) connection->give_up_if_unread();
  io_.arm(*this, io_.now() + reader_patience_);
}

Http2Call& ThreadState::new_call() {
  ++open_calls_;
  if (calls_.empty()) return *new Http2Call(*this);
  Http2Call* call = calls_.back().release();
  calls_.pop_back();
  return *call;
}

void ThreadState::recycle(Http2Call& call) {
  --open_calls_;
  std::unique_ptr<Http2Call> owned(&call);
  if (calls_.size() < kRecycledCalls) calls_.push_back(std::move(owned));
}

std::string_view ThreadState::http_date() {
  const std::int64_t second = io_.clock().wall_milliseconds() / 1000;
  if (second != date_second_) {
    date_second_ = second;
    const std::time_t time = second;
    std::tm utc{};
    ::gmtime_r(&time, &utc);
    char text[64];
    date_.assign(text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &utc));
  }
  return date_;
}

ReceiveBudget& ThreadState::receive_budget(const Limits& limits) {
  if (!receive_budget_) receive_budget_ = std::make_unique<ReceiveBudget>(limits.receive_budget_per_thread);
  return *receive_budget_;
}

HeldMemory& ThreadState::held_requests(const Limits& limits) {
  if (!held_requests_) held_requests_ = std::make_unique<HeldMemory>(limits.held_requests_per_thread);
  return *held_requests_;
}

HeldMemory& ThreadState::unread_answers(const Limits& limits) {
  if (!unread_answers_) {
    unread_answers_ = std::make_unique<HeldMemory>(limits.unread_answers_per_thread);
    reader_patience_ = limits.unread_answer_patience;
  }
  return *unread_answers_;
}

HeldMemory& ThreadState::unread_streams(const Limits& limits) {
  if (!unread_streams_) unread_streams_ = std::make_unique<HeldMemory>(limits.unread_streams_per_thread);
  return *unread_streams_;
}

OutBuffer& ThreadState::out_buffer(const Limits& limits) {
  if (!out_buffer_) out_buffer_ = std::make_unique<OutBuffer>(limits.connection_send_buffer);
  // The kernel passes up to 64 KB, headers included, through TCP as one packet. A larger write needs two packets.
  constexpr std::size_t kOnePacket = 62 * 1024;
  out_buffer_->set_soft_limit(std::min({limits.connection_send_buffer, bytes_for_each(), kOnePacket}));
  return *out_buffer_;
}

}  // namespace etcdpp::net
