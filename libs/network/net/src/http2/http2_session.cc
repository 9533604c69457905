#include "http2_session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

#include <etcdpp/base/assert.h>

namespace etcdpp::net {
namespace {

constexpr base::Duration kHeaderBlockTimeout = std::chrono::seconds(10);
constexpr base::Duration kDrainNoticeTimeout = std::chrono::seconds(1);
/// The limit for decoded headers and compressed messages of one read. The rest waits for the next turn. A small frame
/// may refer to large headers, and requests without a body cost the most for their size. This limit is reached after
/// about 2,000 requests, or one to two milliseconds.
constexpr std::size_t kDecodedAtOnce = 1u << 20;
/// The number of calls that may continue in one turn after answers have been read.
constexpr std::size_t kResumedAtOnce = 16;
constexpr std::array<std::uint8_t, 8> kDrainPing = {'d', 'r', 'a', 'i', 'n', 'i', 'n', 'g'};

nghttp2_nv header(std::string_view name, std::string_view value, std::uint8_t flags = NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE) {
  return {reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
          reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(), flags};
}

/// A header whose value nghttp2 must copy. Values that differ between calls are not put into the peer's table.
nghttp2_nv copied(std::string_view name, std::string_view value, bool index) {
  return header(name, value, static_cast<std::uint8_t>(NGHTTP2_NV_FLAG_NO_COPY_NAME | (index ? 0 : NGHTTP2_NV_FLAG_NO_INDEX)));
}

constexpr std::array<std::string_view, kStatusCodes> kCodeTexts = {"0", "1", "2",  "3",  "4",  "5",  "6",  "7", "8",
                                                                   "9", "10", "11", "12", "13", "14", "15", "16"};

/// Writes grpc-status and, if there is one, grpc-message to `to`. `encoded` contains the encoded message.
std::size_t trailers(const Status& status, std::string& encoded, nghttp2_nv* to) {
  to[0] = header("grpc-status", kCodeTexts[static_cast<std::size_t>(status.code)]);
  if (status.message.empty()) return 1;
  encoded = percent_encode_message(status.message);
  to[1] = copied("grpc-message", encoded, false);
  return 2;
}

std::string goaway_frame(std::int32_t last_stream, std::uint32_t code, std::string_view why) {
  std::string frame(17, '\0');
  frame[2] = static_cast<char>(8 + why.size());
  frame[3] = 7;
  for (int i = 0; i < 4; ++i) {
    frame[static_cast<std::size_t>(9 + i)] = static_cast<char>(static_cast<std::uint32_t>(last_stream) >> (24 - 8 * i) & 0xff);
    frame[static_cast<std::size_t>(13 + i)] = static_cast<char>(code >> (24 - 8 * i) & 0xff);
  }
  return frame.append(why);
}

nghttp2_mem memory_of(BlockPool& blocks) {
  return {.mem_user_data = &blocks,
          .malloc = [](std::size_t bytes, void* pool) { return static_cast<BlockPool*>(pool)->allocate(bytes); },
          .free = [](void* block, void* pool) { static_cast<BlockPool*>(pool)->release(block); },
          .calloc = [](std::size_t count, std::size_t bytes, void* pool) { return static_cast<BlockPool*>(pool)->allocate_zeros(count, bytes); },
          .realloc = [](void* block, std::size_t bytes, void* pool) { return static_cast<BlockPool*>(pool)->reallocate(block, bytes); }};
}

}  // namespace

/// The functions that nghttp2 calls for a session.
struct Http2Callbacks {
  static Http2Session& self(void* user) { return *static_cast<Http2Session*>(user); }
  static Http2Call* call_of(nghttp2_session* session, std::int32_t stream) {
    return static_cast<Http2Call*>(nghttp2_session_get_stream_user_data(session, stream));
  }

  /// Called before a frame is processed. A failure ends the connection here, so that the following data costs no more
  /// time.
  static int on_begin_frame(nghttp2_session*, const nghttp2_frame_hd* hd, void* user) {
    Http2Session& s = self(user);
    const double cost = s.floods_.cost_of_frame(hd->type, hd->flags, hd->length, s.open_streams_);
    return cost == 0 || s.count_control(cost) ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
  }

  /// The stream is reset, and the rest of its header is not processed.
  static int refuse_stream(Http2Session& s, std::int32_t stream, std::uint32_t error_code = NGHTTP2_REFUSED_STREAM) {
    s.header_block_since_ = {};
    s.paused_ = false;
    // This counts the reset now and not when it is sent. Otherwise, a client that reads nothing would never be charged.
    s.count_cancellation(base::Duration::zero());
    nghttp2_submit_rst_stream(s.session_, NGHTTP2_FLAG_NONE, stream, error_code);
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  }

  static int on_begin_headers(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    Http2Session& s = self(user);
    s.header_block_since_ = s.now();
    s.host_.check_at(s.header_block_since_ + kHeaderBlockTimeout);
    const std::int32_t stream = frame->hd.stream_id;
    const bool trailers = frame->headers.cat != NGHTTP2_HCAT_REQUEST;
    s.header_check_ = HeaderCheck(trailers);
    if (trailers) return frame->hd.flags & NGHTTP2_FLAG_END_STREAM ? 0 : refuse_stream(s, stream, NGHTTP2_PROTOCOL_ERROR);
    ++s.open_streams_;
    if (s.closing_ || s.open_calls_ >= s.limits_.max_calls_per_connection || s.thread_.open_calls() >= s.limits_.max_calls_per_thread ||
        !s.held_requests_.has_room()) {
      return refuse_stream(s, stream);
    }
#ifdef ETCDPP_NGHTTP2_EXTPRI
    // Streams take turns, whatever priority the client wants.
    const nghttp2_extpri in_turn{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY, .inc = 1};
    nghttp2_session_change_extpri_stream_priority(session, stream, &in_turn, 1);
#endif
    Http2Call& call = s.thread_.new_call();
    call.attach(s, stream);
    nghttp2_session_set_stream_user_data(session, stream, &call);
    return 0;
  }

  static int on_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
                       const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* user) {
    Http2Session& s = self(user);
    const std::string_view name_text(reinterpret_cast<const char*>(name), name_size), value_text(reinterpret_cast<const char*>(value), value_size);
    s.decoded_ += name_size + value_size + 32;
    if (!s.header_check_.allows(name_text, value_text)) return refuse_stream(s, frame->hd.stream_id, NGHTTP2_PROTOCOL_ERROR);
    s.paused_ = s.decoded_ >= kDecodedAtOnce;
    const int go_on = s.paused_ ? NGHTTP2_ERR_PAUSE : 0;
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) return go_on;  // a client's trailers have no meaning in gRPC
    Http2Call* call = call_of(session, frame->hd.stream_id);
    if (call == nullptr) return go_on;
    call->add_header(name_text, value_text);
    if (!s.held_requests_.has_room()) return refuse_stream(s, frame->hd.stream_id);
    // Above the limit, the bytes are only counted. A client that expands small frames to this size gets no more time.
    if (call->header_bytes() > 8 * s.limits_.max_header_list) {
      s.calm_down(Guard::kHeaderListTooLarge);
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    return go_on;
  }

  static void on_remote_end(nghttp2_session* session, std::int32_t stream, Http2Session& s) {
    if (Http2Call* call = call_of(session, stream)) {
      call->on_remote_end();
    } else if (s.requests_) {
      s.requests_->on_remote_end(stream);
    }
  }

  /// The client has reset a stream, which may have ended before. Returns false if that ends the connection.
  static bool on_reset(nghttp2_session* session, std::int32_t stream, Http2Session& s) {
    const Http2Call* call = call_of(session, stream);
    if (call == nullptr || call->has_answered()) {
      s.count_cancellation(s.requests_ ? s.requests_->unanswered_for(stream) : std::nullopt);
      return true;
    }
    s.count_cancellation(s.now() - call->started_at());
    return call->deadline() || call->started_at() != s.now() || s.count_useless_stream();
  }

  static int on_frame_recv(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    Http2Session& s = self(user);
    switch (frame->hd.type) {
      case NGHTTP2_HEADERS: {
        s.header_block_since_ = {};
        Http2Call* call = call_of(session, frame->hd.stream_id);
        const bool ends = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
        if (call != nullptr && frame->headers.cat == NGHTTP2_HCAT_REQUEST) call->on_headers_complete(!ends);
        // The stream may have another owner now, see open_request().
        if (ends) on_remote_end(session, frame->hd.stream_id, s);
        break;
      }
      case NGHTTP2_DATA:
        if (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) on_remote_end(session, frame->hd.stream_id, s);
        break;
      case NGHTTP2_PING:
        if ((frame->hd.flags & NGHTTP2_FLAG_ACK) == 0) {
          if (!s.floods_.allow_ping(s.now(), s.open_streams_)) s.calm_down(Guard::kTooManyPings);
        } else if (s.draining_ && std::memcmp(frame->ping.opaque_data, kDrainPing.data(), kDrainPing.size()) == 0) {
          s.finish_drain();
        }
        break;
      case NGHTTP2_RST_STREAM: return on_reset(session, frame->hd.stream_id, s) ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
      default: break;
    }
    return 0;
  }

  /// Go's gRPC client closes with a GOAWAY that names its own last stream, where RFC 9113 wants one of the server's.
  /// nghttp2 is about to end the session with PROTOCOL_ERROR for that, unless the session has been ended already.
  static int on_invalid_frame(nghttp2_session* session, const nghttp2_frame* frame, int, void*) {
    const bool clean_close = frame->hd.type == NGHTTP2_GOAWAY && frame->hd.stream_id == 0 && frame->goaway.error_code == NGHTTP2_NO_ERROR;
    return clean_close ? nghttp2_session_terminate_session(session, NGHTTP2_NO_ERROR) : 0;
  }

  static int on_data_chunk(nghttp2_session* session, std::uint8_t, std::int32_t stream, const std::uint8_t* data, std::size_t size,
                           void* user) {
    Http2Session& s = self(user);
    nghttp2_session_consume_connection(session, size);
    s.floods_.on_request_data();
    if (Http2Call* call = call_of(session, stream)) {
      call->on_data(reinterpret_cast<const char*>(data), size);
    } else if (!s.requests_ || !s.requests_->on_data(stream, {reinterpret_cast<const char*>(data), size})) {
      nghttp2_session_consume_stream(session, stream, size);
    }
    s.paused_ = s.decoded_ >= kDecodedAtOnce;
    return s.paused_ ? NGHTTP2_ERR_PAUSE : 0;
  }

  static int on_stream_close(nghttp2_session* session, std::int32_t stream, std::uint32_t, void* user) {
    --self(user).open_streams_;
    if (Http2Call* call = call_of(session, stream)) {
      nghttp2_session_set_stream_user_data(session, stream, nullptr);
      call->detach(CancelReason::kClientCancelled);
      if (!self(user).wait_for_room_.empty()) self(user).host_.mark_dirty();
    } else if (self(user).requests_) {
      self(user).requests_->on_stream_close(stream);
    }
    return 0;
  }

  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    Http2Session& s = self(user);
    switch (frame->hd.type) {
      case NGHTTP2_DATA: s.floods_.on_answer_sent(); break;
      case NGHTTP2_HEADERS:
        s.floods_.on_answer_sent();
        if (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) {
          // The response is complete, so the client does not have to send the rest of its request.
          const Http2Call* call = call_of(session, frame->hd.stream_id);
          if (call != nullptr && !call->remote_closed()) {
            nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
          }
        }
        break;
      case NGHTTP2_RST_STREAM:
        // Streams that the client forces the server to reset cost as much as those that it resets itself.
        if (frame->rst_stream.error_code != NGHTTP2_NO_ERROR && frame->rst_stream.error_code != NGHTTP2_CANCEL &&
            frame->rst_stream.error_code != NGHTTP2_REFUSED_STREAM) {
          s.count_cancellation(base::Duration::zero());
          s.count_useless_stream();
        }
        break;
      case NGHTTP2_GOAWAY:
        if (frame->goaway.error_code != NGHTTP2_NO_ERROR) s.host_.report_closing(Guard::kProtocolError);
        break;
      default: break;
    }
    return 0;
  }

  static ssize_t read_data(nghttp2_session* session, std::int32_t stream, std::uint8_t*, std::size_t room, std::uint32_t* flags,
                           nghttp2_data_source* source, void* user) {
    Http2Session& s = self(user);
    auto& call = *static_cast<Http2Call*>(source->ptr);
    room = std::min(room, std::max(s.filling_->room(), kShortestCutFrame));
    // The data is written directly to the output, after the room for the frame's header, which send_data writes next.
    const Http2Call::Fill filled = call.fill(s.filling_->reserve(kFrameHeader + room) + kFrameHeader, room);
    if (filled.waiting) return NGHTTP2_ERR_DEFERRED;
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (filled.end) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
      std::string encoded;
      nghttp2_nv fields[2];
      const std::size_t count = trailers(call.status(), encoded, fields);
      if (nghttp2_submit_trailer(session, stream, fields, count) != 0) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    return static_cast<ssize_t>(filled.bytes);
  }

  /// The same for a request that is not a gRPC call. nghttp2 has the buffer for the frame.
  static ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* out, std::size_t room, std::uint32_t* flags,
                           nghttp2_data_source* source, void*) {
    auto& request = *static_cast<Http2Request*>(source->ptr);
    const std::optional<std::size_t> filled = request.fill(reinterpret_cast<char*>(out), room);
    if (!filled) return NGHTTP2_ERR_DEFERRED;
    if (request.answered()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(*filled);
  }

  static int send_data(nghttp2_session*, nghttp2_frame*, const std::uint8_t* frame_header, std::size_t size, nghttp2_data_source*,
                       void* user) {
    Http2Session& s = self(user);
    std::memcpy(s.filling_->reserve(kFrameHeader + size), frame_header, kFrameHeader);
    s.filling_->commit(kFrameHeader + size);
    if (!s.filling_->full()) return 0;
    s.fill_paused_ = true;
    return NGHTTP2_ERR_PAUSE;
  }

  static constexpr std::size_t kFrameHeader = 9;
  /// A DATA frame is cut where the output is full, but not below this size.
  static constexpr std::size_t kShortestCutFrame = 1024;

  static nghttp2_session_callbacks* make() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame_recv);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(callbacks, on_invalid_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data_chunk);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_send_data_callback(callbacks, send_data);
    return callbacks;
  }
};

Http2Session::Http2Session(SessionHost& host, ThreadState& thread, const GrpcServer& server, const HttpServer* http, const Limits& limits)
    : host_(host), thread_(thread), server_(server), limits_(limits),
      receive_share_(thread.receive_budget(limits), limits.receive_budget_per_connection),
      held_requests_(thread.held_requests(limits), limits.least_held_requests, limits.held_requests_per_connection),
      unread_answers_(thread.unread_answers(limits), 1, limits.unread_answers_per_connection),
      unread_streams_(thread.unread_streams(limits), 1, limits.unread_streams_per_thread), http_(http),
      floods_(limits, !server.methods().empty() && (limits.keepalive_rules_with_tls || !host.tls_peer())), last_read_(host.now()) {
  static nghttp2_session_callbacks* const callbacks = Http2Callbacks::make();
  nghttp2_option* option = nullptr;
  nghttp2_option_new(&option);
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_option_set_no_closed_streams(option, 1);
  nghttp2_option_set_no_http_messaging(option, 1);  // see HeaderCheck
#ifdef ETCDPP_NGHTTP2_RESET_RATE
  // Our own limit decides, because it also counts the streams that the server resets.
  nghttp2_option_set_stream_reset_rate_limit(option, std::uint64_t{1} << 40, std::uint64_t{1} << 30);
#endif
#ifdef ETCDPP_NGHTTP2_GLITCH_RATE
  // This limit would count the data that an honest client has sent for refused calls.
  nghttp2_option_set_glitch_rate_limit(option, std::uint64_t{1} << 40, std::uint64_t{1} << 30);
#endif
  nghttp2_mem memory = memory_of(thread.blocks());
  const int made = nghttp2_session_server_new3(&session_, callbacks, this, option, &memory);
  nghttp2_option_del(option);
  ETCDPP_ASSERT(made == 0, "nghttp2 could not make a session");

  std::vector<nghttp2_settings_entry> settings;
  if (limits.max_concurrent_streams != 0xffffffffu) settings.push_back({NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits.max_concurrent_streams});
  if (limits.stream_window != 65535) settings.push_back({NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, limits.stream_window});
#ifdef ETCDPP_NGHTTP2_EXTPRI
  // Otherwise, clients may build a tree of streams, in which moving a stream costs as much as the number of streams
  // (RFC 9113, 5.3).
  settings.push_back({NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1});
#endif
  settings.push_back({NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, static_cast<std::uint32_t>(limits.max_header_list)});
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, static_cast<std::int32_t>(limits.connection_window));
  host_.check_at(last_read_ + limits.keepalive_interval);
}

Http2Session::~Http2Session() {
  abort(CancelReason::kDisconnected);
  after_fill_.clear();
  wait_for_room_.clear();
  for (Http2Call* call = calls_; call != nullptr;) {
    Http2Call* next = call->next_of_session;
    call->forget_session();
    call = next;
  }
  nghttp2_session_del(session_);
}

void Http2Session::add_call(Http2Call& call) {
  ++open_calls_;
  call.previous_of_session = nullptr;
  call.next_of_session = calls_;
  if (calls_ != nullptr) calls_->previous_of_session = &call;
  calls_ = &call;
}

void Http2Session::remove_call(Http2Call& call) {
  --open_calls_;
  (call.previous_of_session != nullptr ? call.previous_of_session->next_of_session : calls_) = call.next_of_session;
  if (call.next_of_session != nullptr) call.next_of_session->previous_of_session = call.previous_of_session;
}

// Incoming data.

void Http2Session::on_read(std::string_view bytes) {
  if (fatal_ || closing_) return;
  last_read_ = host_.now();
  if (!paused_ && floods_.must_wait(last_read_)) {
    paused_ = true;
    host_.check_at(next_read_at());
  }
  if (paused_) {
    behind_.append(bytes);
  } else if (const std::string_view left = process(bytes); !left.empty()) {
    behind_ = left;
  }
}

std::string_view Http2Session::process(std::string_view bytes) {
  decoded_ = 0;
  paused_ = false;
  const ssize_t taken = nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  if (taken >= 0) {
    bytes.remove_prefix(static_cast<std::size_t>(taken));
    paused_ = paused_ || floods_.must_wait(now());
    if (paused_) host_.check_at(next_read_at());
    return bytes;
  }
  fatal_ = true;
  const bool flood = taken == NGHTTP2_ERR_FLOODED || closing_;
  host_.report_closing(flood ? Guard::kTooManyControlFrames : Guard::kProtocolError);
  last_words_ = goaway_frame(nghttp2_session_get_last_proc_stream_id(session_), flood ? NGHTTP2_ENHANCE_YOUR_CALM : NGHTTP2_PROTOCOL_ERROR, complaint_);
  return {};
}

base::Instant Http2Session::next_read_at() const { return floods_.must_wait(now()) ? floods_.resume_at() : now(); }

bool Http2Session::has_room_for_answer(Http2Call& call) {
  if (unread_answers_.has_room()) return true;
  if (!std::exchange(call.waits_for_room, true)) wait_for_room_.emplace_back(call);
  return false;
}

void Http2Session::answer_those_who_wait() {
  std::size_t resumed = 0;
  for (; resumed < std::min(wait_for_room_.size(), kResumedAtOnce) && unread_answers_.has_room(); ++resumed) {
    auto& call = static_cast<Http2Call&>(*wait_for_room_[resumed]);
    call.waits_for_room = false;
    call.on_room_for_answer();
  }
  wait_for_room_.erase(wait_for_room_.begin(), wait_for_room_.begin() + static_cast<std::ptrdiff_t>(resumed));
  if (resumed == kResumedAtOnce) host_.mark_dirty();
}

void Http2Session::consume(std::int32_t stream, std::size_t bytes) {
  if (fatal_ || bytes == 0) return;
  nghttp2_session_consume_stream(session_, stream, bytes);
  host_.mark_dirty();
}

void Http2Session::widen_window(std::int32_t stream, std::size_t bytes) {
  if (fatal_ || bytes <= limits_.stream_window) return;
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, stream, static_cast<std::int32_t>(std::min<std::size_t>(bytes, 1u << 30)));
  host_.mark_dirty();
}

bool Http2Session::count_control(double cost) {
  if (floods_.allow_control(now(), cost)) return true;
  calm_down(Guard::kTooManyControlFrames);
  return false;
}

bool Http2Session::count_useless_stream() {
  if (floods_.allow_useless_stream(now())) return true;
  calm_down(Guard::kTooManyResets);
  return false;
}

void Http2Session::count_cancellation(std::optional<base::Duration> unanswered_for) {
  floods_.count_cancellation(now(), unanswered_for);
  if (!floods_.must_wait(now())) return;
  host_.report_slowing();
  decoded_ = kDecodedAtOnce;  // if process() is running, it stops at the next header or data
}

void Http2Session::calm_down(Guard guard) {
  if (std::exchange(closing_, true)) return;
  host_.report_closing(guard);
  const std::string_view why = complaint_ = name_of_guard(guard);
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_ENHANCE_YOUR_CALM,
                        reinterpret_cast<const std::uint8_t*>(why.data()), why.size());
  host_.mark_dirty();
}

// Outgoing data.

void Http2Session::fill(OutBuffer& out) {
  if (!fatal_) {
    filling_ = &out;
    while (!out.full()) {
      fill_paused_ = false;
      const std::uint8_t* bytes = nullptr;
      const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
      if (size < 0) {
        fatal_ = true;
        break;
      }
      if (size == 0 && !fill_paused_) break;
      if (size > 0) out.append({reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)});
    }
    filling_ = nullptr;
  }
  if (fatal_) out.append(std::exchange(last_words_, {}));
}

void Http2Session::after_fill() {
  if (!after_fill_.empty()) {
    std::vector<CallRef> calls = std::exchange(after_fill_, {});
    for (CallRef& call : calls) static_cast<Http2Call&>(*call).after_fill();
  }
  if (!wait_for_room_.empty()) answer_those_who_wait();
  if (requests_) requests_->after_fill();
}

bool Http2Session::over() const {
  if (fatal_ || closing_ || (drain_finished_ && open_streams_ == 0)) return true;
  return nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0;
}

void Http2Session::submit_trailers_only(Http2Call& call, unsigned http_status, const Status& status) {
  if (fatal_) return;
  std::array<char, 4> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), http_status).ptr;
  const std::string content_type = "application/grpc" + std::string(call.content_subtype());
  std::string encoded;
  nghttp2_nv fields[4];
  fields[0] = copied(":status", {digits.data(), static_cast<std::size_t>(end - digits.data())}, true);
  fields[1] = copied("content-type", content_type, true);
  const std::size_t count = 2 + trailers(status, encoded, fields + 2);
  nghttp2_submit_response(session_, call.stream_id(), fields, count, nullptr);
  host_.mark_dirty();
}

void Http2Session::submit_trailers(Http2Call& call, const Status& status) {
  if (fatal_) return;
  std::string encoded;
  nghttp2_nv fields[2];
  nghttp2_submit_trailer(session_, call.stream_id(), fields, trailers(status, encoded, fields));
  host_.mark_dirty();
}

void Http2Session::submit_response(Http2Call& call, bool gzip) {
  if (fatal_) return;
  std::string content_type;
  nghttp2_nv fields[3];
  fields[0] = header(":status", "200");
  if (call.content_subtype().empty()) {
    fields[1] = header("content-type", "application/grpc");
  } else {
    content_type = "application/grpc" + std::string(call.content_subtype());
    fields[1] = copied("content-type", content_type, true);
  }
  fields[2] = header("grpc-encoding", "gzip");
  nghttp2_data_provider provider;
  provider.source.ptr = &call;
  provider.read_callback = Http2Callbacks::read_data;
  nghttp2_submit_response(session_, call.stream_id(), fields, gzip ? 3 : 2, &provider);
  host_.mark_dirty();
}

void Http2Session::resume(std::int32_t stream) {
  if (fatal_) return;
  nghttp2_session_resume_data(session_, stream);
  host_.mark_dirty();
}

void Http2Session::reset(std::int32_t stream, std::uint32_t error_code) {
  if (fatal_) return;
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream, error_code);
  host_.mark_dirty();
}

// Requests that are not gRPC calls.

void Http2Session::open_request(Http2Call& call, HttpRequest request, Http2Request::Head head) {
  nghttp2_session_set_stream_user_data(session_, call.stream_id(), nullptr);
  if (!requests_) requests_ = std::make_unique<Http2RequestTable>(*this, thread_, *http_);
  requests_->open(call.stream_id(), std::move(request), head);
}

void Http2Session::submit_continue(std::int32_t stream) {
  if (fatal_) return;
  const nghttp2_nv status = header(":status", "100");
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, stream, nullptr, &status, 1, nullptr);
  host_.mark_dirty();
}

void Http2Session::submit_response(std::int32_t stream, unsigned status, const HttpHeaders& headers, Http2Request& request) {
  if (fatal_) return;
  const std::string status_text = std::to_string(status);
  std::vector<nghttp2_nv> fields{copied(":status", status_text, true)};
  // nghttp2 copies the names in lower case.
  for (const auto& [name, value] : headers) {
    if (!belongs_to_http1(name)) fields.push_back(header(name, value, NGHTTP2_NV_FLAG_NONE));
  }
  nghttp2_data_provider provider;
  provider.source.ptr = &request;
  provider.read_callback = Http2Callbacks::read_body;
  nghttp2_submit_response(session_, stream, fields.data(), fields.size(), &provider);
  host_.mark_dirty();
}

// Ends and timeouts.

void Http2Session::drain() {
  if (std::exchange(draining_, true) || fatal_) return;
  // The first GOAWAY refuses nothing. Calls that are on their way are still accepted until the client has received it.
  nghttp2_submit_shutdown_notice(session_);
  nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, kDrainPing.data());
  drain_at_ = now() + kDrainNoticeTimeout;
  host_.check_at(drain_at_);
  host_.mark_dirty();
}

void Http2Session::finish_drain() {
  if (std::exchange(drain_finished_, true) || fatal_) return;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR, nullptr, 0);
  host_.mark_dirty();
}

void Http2Session::abort(CancelReason reason) {
  if (aborted_) return;
  // The callbacks may release any call, so all calls are held meanwhile.
  std::vector<CallRef> open;
  for (Http2Call* call = calls_; call != nullptr; call = call->next_of_session) {
    if (call->attached()) open.emplace_back(*call);
  }
  if (reason == CancelReason::kShutdown && !fatal_) {
    for (CallRef& call : open) static_cast<Http2Call&>(*call).cancel_call(reason);
    if (requests_) requests_->disconnect(/*shutdown=*/true);
    if (!std::exchange(closing_, true)) {
      nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR, nullptr, 0);
    }
    return;
  }
  aborted_ = fatal_ = true;
  for (CallRef& call : open) static_cast<Http2Call&>(*call).detach(reason);
  if (!requests_) return;
  requests_->disconnect(/*shutdown=*/false);  // the callbacks may destroy other exchanges, which look into the table
  requests_.reset();
}

std::optional<base::Instant> Http2Session::check_time(base::Instant at) {
  auto next = base::Instant::max();
  // While the server does not read, a silence is not the client's fault.
  if (paused_ || thread_.io().reading_paused()) {
    if (header_block_since_ != base::Instant()) header_block_since_ = at;
    if (our_ping_at_ != base::Instant() && last_read_ <= our_ping_at_) our_ping_at_ = at;
  }
  if (!fatal_ && !closing_ && paused_) {
    if (!floods_.must_wait(at)) {
      const std::string bytes = std::exchange(behind_, {});
      last_read_ = at;
      behind_ = process(bytes);
    }
    if (paused_) next = next_read_at();
  }
  if (fatal_ || closing_) return std::nullopt;
  if (header_block_since_ != base::Instant()) {
    if (header_block_since_ + kHeaderBlockTimeout <= at) {
      calm_down(Guard::kHeaderTimeout);
      return std::nullopt;
    }
    next = std::min(next, header_block_since_ + kHeaderBlockTimeout);
  }
  if (draining_ && !drain_finished_) {
    if (drain_at_ <= at) {
      finish_drain();
    } else {
      next = std::min(next, drain_at_);
    }
  }
  if (our_ping_at_ != base::Instant() && last_read_ > our_ping_at_) our_ping_at_ = {};
  if (our_ping_at_ != base::Instant()) {
    if (our_ping_at_ + limits_.keepalive_timeout <= at) {
      host_.report_closing(Guard::kKeepaliveTimeout);
      fatal_ = true;
      return std::nullopt;
    }
    next = std::min(next, our_ping_at_ + limits_.keepalive_timeout);
  } else if (last_read_ + limits_.keepalive_interval <= at) {
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    host_.mark_dirty();
    our_ping_at_ = at;
    next = std::min(next, at + limits_.keepalive_timeout);
  } else {
    next = std::min(next, last_read_ + limits_.keepalive_interval);
  }
  return next;
}

}  // namespace etcdpp::net
