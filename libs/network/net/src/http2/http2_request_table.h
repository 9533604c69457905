#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <etcdpp/net/http1.h>

#include "http2_request.h"

namespace etcdpp::net {

/// The requests other than gRPC of an HTTP/2 connection, by their streams. A connection has such a table only when it
/// needs one, and gRPC calls never look into it.
class Http2RequestTable {
 public:
  Http2RequestTable(Http2Session& session, ThreadState& thread, const HttpServer& server) : session_(session), thread_(thread), server_(server) {}

  // The session calls the following functions. The stream may be unknown.

  void open(std::int32_t stream, HttpRequest request, Http2Request::Head head);
  /// Returns false if there is no such request. Then the caller returns the window of these bytes.
  bool on_data(std::int32_t stream, std::string_view bytes);
  void on_remote_end(std::int32_t stream);
  void on_stream_close(std::int32_t stream);
  std::optional<base::Duration> unanswered_for(std::int32_t stream) const;
  /// Calls those who wait for room, and lets requests go on that waited for room for their answers.
  void after_fill();
  /// The connection is being closed.
  void disconnect(bool shutdown);

  // The requests call the following functions.

  /// Http2Request::after_fill() is to be called.
  void look_after(std::int32_t stream) { to_look_after_.push_back(stream); }
  /// Calls Http2Request::dispatch() as soon as there is room for another answer, which may be now. Nobody knows the size
  /// of an answer before it is made, so only some requests of a connection are with their handlers at the same time.
  void dispatch(Http2Request& request, std::int32_t stream);
  /// A handler has begun its answer, or given up.
  void on_answer_begun();
  void remove(std::int32_t stream) { requests_.erase(stream); }

 private:
  /// The number of requests that may be with their handlers before their answers begin.
  static constexpr std::size_t kAnsweredAtOnce = 32;
  /// The number of requests that may continue in one turn.
  static constexpr std::size_t kResumedAtOnce = 16;

  bool has_room_for_answer() const;
  Http2Request* find(std::int32_t stream) const;

  Http2Session& session_;
  ThreadState& thread_;
  const HttpServer& server_;
  std::unordered_map<std::int32_t, std::unique_ptr<Http2Request>> requests_;
  std::vector<std::int32_t> to_look_after_;
  std::deque<std::int32_t> waiting_;
  std::size_t with_handlers_ = 0;
};

}  // namespace etcdpp::net
