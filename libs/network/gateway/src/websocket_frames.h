#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace etcdpp::gateway {

enum class Opcode : std::uint8_t { kContinuation = 0, kText = 1, kBinary = 2, kClose = 8, kPing = 9, kPong = 10 };

/// Why a WebSocket is closed (RFC 6455, 7.4).
struct Closure {
  enum Code : std::uint16_t {
    kNormal = 1000,
    kProtocolError = 1002,
    kNotUtf8 = 1007,
    kTooSlow = 1008,
    kTooLarge = 1009,
    kTryLater = 1013,
  };
  Code code = kNormal;
  std::string_view reason{};  ///< at most 123 bytes
};

/// What a server writes before a payload of this size. `last` tells whether the frame ends its message.
std::string frame_header(Opcode opcode, bool last, std::size_t size);
/// A whole frame that closes the socket.
std::string close_frame(const Closure& closure);

/// Reads the frames that a client sends (RFC 6455, without extensions), and joins them to messages. It refuses a
/// message that is too large at the header of a frame, and takes memory only for bytes that have come. Pure.
class FrameParser {
 public:
  enum class Outcome {
    kMore,     ///< All bytes were used.
    kMessage,  ///< Get it with take_message().
    kPing,     ///< Its payload is ping().
    kClose,    ///< Answer with closure(), and read no more. The client has closed, or has broken the rules.
  };

  explicit FrameParser(std::size_t max_message) : max_message_(max_message) {}

  /// Removes from `bytes` what it has read.
  Outcome parse(std::string_view& bytes);

  std::string take_message() { return std::exchange(message_, {}); }
  std::string_view ping() const { return control_; }
  const Closure& closure() const { return closure_; }
  /// The memory for the present message.
  std::size_t held_bytes() const { return message_.capacity(); }

 private:
  std::size_t header_size() const;
  Opcode opcode() const { return static_cast<Opcode>(header_[0] & 0x0f); }
  bool is_control() const { return (header_[0] & 0x08) != 0; }
  bool is_last() const { return (header_[0] & 0x80) != 0; }
  Outcome begin_frame();
  Outcome end_frame();
  Outcome refuse(Closure::Code code, std::string_view reason);

  const std::size_t max_message_;
  unsigned char header_[14] = {};
  std::size_t header_have_ = 0;
  std::size_t payload_size_ = 0;
  std::size_t payload_have_ = 0;
  Opcode message_kind_ = Opcode::kContinuation;  // this value between messages
  std::string message_;
  std::string control_;
  Closure closure_;
};

}  // namespace etcdpp::gateway
