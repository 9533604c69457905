#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/proto/wire.h>

namespace etcdpp::gateway {

/// Writes a protobuf message whose nested messages are not known in advance. In the wire format, the length of a message
/// precedes it. So the lengths are kept apart until the end, and then everything is copied once. This takes linear time,
/// however deep the messages nest.
class NestedMessageWriter {
 public:
  void write_varint(int field, std::uint64_t value) {
    write_tag(field, proto::WireType::kVarint);
    proto::append_varint(value, out_);
  }
  void write_bytes(int field, std::string_view bytes) {
    write_tag(field, proto::WireType::kBytes);
    proto::append_varint(bytes.size(), out_);
    out_.append(bytes);
  }
  /// Everything up to the matching end_message() belongs to a message in this field.
  void begin_message(int field) {
    write_tag(field, proto::WireType::kBytes);
    open_.push_back({messages_.size(), lengths_size_});
    messages_.push_back({out_.size(), 0});
  }
  void end_message() {
    const Open opened = open_.back();
    open_.pop_back();
    Message& message = messages_[opened.message];
    message.length = out_.size() - message.at + lengths_size_ - opened.lengths_size;
    lengths_size_ += proto::varint_size(message.length);
  }
  /// The complete message. All nested messages must have ended.
  std::string take() {
    if (messages_.empty()) return std::move(out_);
    std::string whole;
    whole.reserve(out_.size() + lengths_size_);
    std::size_t copied = 0;
    for (const Message& message : messages_) {
      whole.append(out_, copied, message.at - copied);
      proto::append_varint(message.length, whole);
      copied = message.at;
    }
    return whole.append(out_, copied);
  }

 private:
  struct Message {
    std::size_t at;  // in out_, where the length is missing
    std::size_t length;
  };
  struct Open {
    std::size_t message;
    std::size_t lengths_size;  // lengths_size_ at its beginning
  };
  void write_tag(int field, proto::WireType type) {
    proto::append_varint(static_cast<std::uint64_t>(field) << 3 | static_cast<unsigned>(type), out_);
  }

  std::string out_;                // without the lengths of messages
  std::vector<Message> messages_;  // in the order of their beginnings
  std::vector<Open> open_;
  std::size_t lengths_size_ = 0;   // the size of the lengths that are known
};

}  // namespace etcdpp::gateway
