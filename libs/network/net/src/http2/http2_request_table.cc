#include "http2_request_table.h"

#include "http2_session.h"

namespace etcdpp::net {

Http2Request* Http2RequestTable::find(std::int32_t stream) const {
  const auto found = requests_.find(stream);
  return found == requests_.end() ? nullptr : found->second.get();
}

void Http2RequestTable::open(std::int32_t stream, HttpRequest request, Http2Request::Head head) {
  auto& opened = requests_[stream];
  opened = std::make_unique<Http2Request>(session_, *this, thread_, server_, stream, std::move(request));
  opened->begin(head);
}

bool Http2RequestTable::on_data(std::int32_t stream, std::string_view bytes) {
  Http2Request* request = find(stream);
  if (request != nullptr) request->on_data(bytes);
  return request != nullptr;
}

void Http2RequestTable::on_remote_end(std::int32_t stream) {
  if (Http2Request* request = find(stream)) request->on_remote_end();
}

void Http2RequestTable::on_stream_close(std::int32_t stream) {
  Http2Request* request = find(stream);
  if (request == nullptr) return;
  request->on_stream_close();
  if (!request->held()) remove(stream);
}

std::optional<base::Duration> Http2RequestTable::unanswered_for(std::int32_t stream) const {
  const Http2Request* request = find(stream);
  return request != nullptr ? request->unanswered_for() : std::nullopt;
}

bool Http2RequestTable::has_room_for_answer() const {
  return with_handlers_ < kAnsweredAtOnce && session_.unread_answers(MethodKind::kUnary).has_room();
}

void Http2RequestTable::dispatch(Http2Request& request, std::int32_t stream) {
  if (!waiting_.empty() || !has_room_for_answer()) return waiting_.push_back(stream);
  ++with_handlers_;
  request.dispatch();
}

void Http2RequestTable::on_answer_begun() {
  --with_handlers_;
  if (!waiting_.empty()) session_.mark_dirty();
}

void Http2RequestTable::after_fill() {
  for (const std::int32_t stream : std::exchange(to_look_after_, {})) {
    if (Http2Request* request = find(stream)) request->after_fill();
  }
  for (std::size_t resumed = 0; resumed < kResumedAtOnce && !waiting_.empty(); ++resumed) {
    if (!has_room_for_answer()) return;
    Http2Request* request = find(waiting_.front());
    waiting_.pop_front();
    if (request == nullptr || request->refused()) continue;
    ++with_handlers_;
    request->dispatch();
  }
  if (!waiting_.empty()) session_.mark_dirty();
}

void Http2RequestTable::disconnect(bool shutdown) {
  // The callbacks may remove requests.
  std::vector<std::int32_t> streams;
  for (const auto& [stream, request] : requests_) streams.push_back(stream);
  for (const std::int32_t stream : streams) {
    if (Http2Request* request = shutdown ? find(stream) : nullptr) request->announce_shutdown();
    if (Http2Request* request = find(stream)) request->disconnect();
  }
}

}  // namespace etcdpp::net
