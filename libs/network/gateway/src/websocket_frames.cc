#include "websocket_frames.h"

#include <algorithm>

#include <etcdpp/base/utf8.h>

namespace etcdpp::gateway {
namespace {

/// The second byte of a header has the size itself up to this one. The two values above say how many bytes have it.
constexpr std::size_t kShortPayload = 125;
constexpr unsigned kSizeInTwoBytes = 126;
constexpr unsigned kSizeInEightBytes = 127;
constexpr std::size_t kMaskSize = 4;

void append_big_endian(std::uint64_t number, int bytes, std::string& out) {
  while (bytes-- > 0) out.push_back(static_cast<char>(number >> (8 * bytes) & 0xff));
}

}  // namespace

std::string frame_header(Opcode opcode, bool last, std::size_t size) {
  std::string header(1, static_cast<char>(static_cast<unsigned>(opcode) | (last ? 0x80u : 0u)));
  if (size <= kShortPayload) {
    append_big_endian(size, 1, header);
  } else {
    const bool two = size <= 0xffff;
    append_big_endian(two ? kSizeInTwoBytes : kSizeInEightBytes, 1, header);
    append_big_endian(size, two ? 2 : 8, header);
  }
  return header;
}

std::string close_frame(const Closure& closure) {
  std::string frame = frame_header(Opcode::kClose, true, 2 + closure.reason.size());
  append_big_endian(closure.code, 2, frame);
  return frame.append(closure.reason);
}

std::size_t FrameParser::header_size() const {
  if (header_have_ < 2) return 2;
  const unsigned size = header_[1] & 0x7fu;
  const std::size_t mask = (header_[1] & 0x80) != 0 ? kMaskSize : 0;
  return 2 + mask + (size == kSizeInTwoBytes ? 2 : size == kSizeInEightBytes ? 8 : 0);
}

FrameParser::Outcome FrameParser::parse(std::string_view& bytes) {
  while (!bytes.empty()) {
    if (header_have_ < header_size()) {
      header_[header_have_++] = static_cast<unsigned char>(bytes.front());
      bytes.remove_prefix(1);
      if (header_have_ < header_size()) continue;
      if (begin_frame() == Outcome::kClose) return Outcome::kClose;
    }
    const unsigned char* const mask = header_ + header_have_ - kMaskSize;
    const std::size_t size = std::min(bytes.size(), payload_size_ - payload_have_);
    std::string& out = is_control() ? control_ : message_;
    for (const char byte : bytes.substr(0, size)) {
      out.push_back(static_cast<char>(byte ^ mask[payload_have_++ % kMaskSize]));
    }
    bytes.remove_prefix(size);
    if (payload_have_ < payload_size_) break;
    header_have_ = 0;
    if (const Outcome outcome = end_frame(); outcome != Outcome::kMore) return outcome;
  }
  return Outcome::kMore;
}

FrameParser::Outcome FrameParser::begin_frame() {
  using enum Closure::Code;
  if ((header_[1] & 0x80) == 0) return refuse(kProtocolError, "a client must mask its frames");
  if ((header_[0] & 0x70) != 0) return refuse(kProtocolError, "a reserved bit is set");
  if ((header_[0] & 0x07) > 2) return refuse(kProtocolError, "the opcode is unknown");
  std::uint64_t size = header_[1] & 0x7fu;
  if (size > kShortPayload) size = 0;
  for (std::size_t i = 2; i < header_have_ - kMaskSize; ++i) size = size << 8 | header_[i];
  if (is_control()) {
    if (!is_last() || size > kShortPayload) return refuse(kProtocolError, "a control frame is divided or too long");
    control_.clear();
  } else {
    if ((opcode() == Opcode::kContinuation) == (message_kind_ == Opcode::kContinuation)) {
      return refuse(kProtocolError, "the frames of a message are not in order");
    }
    if (size > max_message_ - message_.size()) {
      return refuse(kTooLarge, "the message is larger than --max-request-bytes allows");
    }
    if (opcode() != Opcode::kContinuation) message_kind_ = opcode();
  }
  payload_size_ = size;
  payload_have_ = 0;
  return Outcome::kMore;
}

FrameParser::Outcome FrameParser::end_frame() {
  if (opcode() == Opcode::kPing) return Outcome::kPing;
  if (opcode() == Opcode::kClose) return Outcome::kClose;
  if (opcode() == Opcode::kPong || !is_last()) return Outcome::kMore;
  if (std::exchange(message_kind_, Opcode::kContinuation) == Opcode::kText && !base::is_utf8(message_)) {
    return refuse(Closure::kNotUtf8, "the text is not UTF-8");
  }
  return Outcome::kMessage;
}

FrameParser::Outcome FrameParser::refuse(Closure::Code code, std::string_view reason) {
  closure_ = {code, reason};
  return Outcome::kClose;
}

}  // namespace etcdpp::gateway
