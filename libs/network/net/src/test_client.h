#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

struct nghttp2_session;

namespace etcdpp::net {

/// A blocking socket for tests.
class TestSocket {
 public:
  explicit TestSocket(std::uint16_t port, int receive_buffer = 0);
  explicit TestSocket(const std::string& unix_path);
  TestSocket(TestSocket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~TestSocket();

  int fd() const { return fd_; }
  /// Returns false if the peer has closed the connection.
  bool send(std::string_view bytes);
  /// Returns what arrives within `milliseconds`. The result is empty if nothing arrives, or at the end of the stream
  /// (see ended()).
  std::string receive(int milliseconds);
  /// Returns everything until the peer closes the connection, or until `milliseconds` have passed (ten seconds by
  /// default).
  std::string receive_all(int milliseconds = 10'000);
  bool ended() const { return ended_; }
  void shutdown_write();

 private:
  int fd_ = -1;
  bool ended_ = false;
};

using TestHeaders = std::vector<std::pair<std::string, std::string>>;

/// The response on one stream.
struct TestResponse {
  std::map<std::string, std::string> headers;   // including those of trailers-only responses
  std::map<std::string, std::string> trailers;
  std::string data;
  bool headers_done = false;
  bool closed = false;
  std::uint32_t error_code = 0;

  std::string grpc_status() const;
  std::string grpc_message() const;
  /// The gRPC messages in `data`.
  std::vector<std::string> messages() const;
};

/// An HTTP/2 client for tests, based on nghttp2. For data that nghttp2 would not send, use TestSocket.
class TestClient {
 public:
  /// The client announces these window sizes. 0 means the default, 65535.
  explicit TestClient(std::uint16_t port, std::uint32_t stream_window = 0, bool auto_window = true);
  explicit TestClient(TestSocket socket);
  ~TestClient();

  /// Opens a stream. `body` is sent unchanged (see grpc_frame()). If `end` is false, send_data() can send more.
  std::int32_t request(const std::string& path, const std::string& body, const TestHeaders& extra = {}, bool end = true);
  std::int32_t request_as(const TestHeaders& headers, const std::string& body, bool end = true);
  void send_data(std::int32_t stream, const std::string& bytes, bool end);
  void cancel(std::int32_t stream);
  void ping();
  /// While the client is corked, frames are collected. Uncorking sends them all at once.
  void cork(bool corked);
  /// Enlarges the windows of the stream and the connection by this size, if auto_window is off.
  void open_window(std::int32_t stream, std::uint32_t bytes);

  TestResponse& response(std::int32_t stream) { return responses_[stream]; }
  /// Sends and receives until `done` returns true, but at most for `milliseconds`. Returns false if the time has run
  /// out.
  bool run(const std::function<bool()>& done, int milliseconds = 10'000);
  /// Waits until the stream is closed.
  TestResponse& wait(std::int32_t stream, int milliseconds = 10'000);
  /// Makes a complete call.
  TestResponse& call(const std::string& path, const std::string& message, const TestHeaders& extra = {});

  bool disconnected() const { return disconnected_; }
  bool goaway() const { return goaway_; }
  std::uint32_t goaway_code() const { return goaway_code_; }
  const std::string& goaway_text() const { return goaway_text_; }
  unsigned ping_answers() const { return ping_answers_; }
  unsigned pings_received() const { return pings_received_; }
  TestSocket& socket() { return socket_; }

 private:
  friend struct TestClientCallbacks;
  void start(std::uint32_t stream_window, bool auto_window);
  void flush();

  TestSocket socket_;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, TestResponse> responses_;
  struct Upload {
    std::string bytes;
    std::size_t sent = 0;
    bool end = false;
  };
  std::map<std::int32_t, Upload> uploads_;
  bool corked_ = false;
  bool disconnected_ = false;
  bool goaway_ = false;
  std::uint32_t goaway_code_ = 0;
  std::string goaway_text_;
  unsigned ping_answers_ = 0;
  unsigned pings_received_ = 0;
};

/// A message with the five bytes of gRPC's prefix.
std::string grpc_frame(std::string_view message, bool compressed = false);

/// The bytes of an HTTP/2 frame.
std::string http2_frame(std::uint8_t type, std::uint8_t flags, std::uint32_t stream, std::string_view payload);
/// The HTTP/2 preface and an empty SETTINGS frame.
std::string http2_hello();
/// Splits bytes into frames, and stops at an incomplete one.
struct RawFrame {
  std::uint8_t type, flags;
  std::uint32_t stream;
  std::string payload;
};
std::vector<RawFrame> split_frames(std::string_view bytes);

}  // namespace etcdpp::net
