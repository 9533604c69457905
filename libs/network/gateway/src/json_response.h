#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/net/http1.h>
#include <etcdpp/net/status.h>

#include "json_encoder.h"

namespace etcdpp::gateway {

/// Writes the answer of a call as an HTTP response.
///
/// The answer of a unary call is one JSON value. A short one is sent at once with its length, and a longer one in chunks
/// while it is being written. The answer of a stream has a line {"result":…} for each message, and a last line
/// {"error":…} if it fails. If a unary answer fails in the middle, it stays without its end, so no client can take it for
/// a whole one.
///
/// Order: begin_message(), write() in pieces, end_message(), and so on; then end(). Threads: that of the exchange.
class JsonResponse {
 public:
  JsonResponse(net::HttpExchange& exchange, const google::protobuf::Descriptor& type, bool stream)
      : exchange_(exchange), type_(type), stream_(stream) {}

  /// A message of about this size follows.
  void begin_message(std::size_t bytes);
  /// The next bytes of the message in protobuf's format. Returns false if they are malformed.
  bool write(std::string_view bytes) { return encoder_->write(bytes, json_); }
  bool end_message();
  /// Gives what has been written to the exchange, as one chunk. Without this, a message is one chunk, and so is each line
  /// of a stream, because some clients parse chunks instead of lines.
  void flush();
  void end(const net::Status& status);

  std::size_t pending_bytes() const { return exchange_.pending_send_bytes() + json_.size(); }

 private:
  net::HttpExchange& exchange_;
  const google::protobuf::Descriptor& type_;
  const bool stream_;
  std::optional<JsonEncoder> encoder_;  // of the current message
  std::string json_;                    // not given to the exchange yet
  bool begun_ = false;
};

}  // namespace etcdpp::gateway
