#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <etcdpp/base/bytes.h>

namespace google::protobuf {
class Descriptor;
class MessageLite;
}  // namespace google::protobuf

namespace etcdpp::proto {

/// Which fields of a message type contain messages, and their types. It is built once per type from the generated
/// descriptor, and exists until the end of the process. Threads: any.
class MessageShape {
 public:
  template <typename Message>
  static const MessageShape& of() {
    static const MessageShape& shape = of(*Message::descriptor());
    return shape;
  }
  static const MessageShape& of(const google::protobuf::Descriptor& type);

  /// The type of the messages in field `number`, or null if the field contains no messages.
  const MessageShape* field(std::uint32_t number) const { return number < fields_.size() ? fields_[number] : nullptr; }

 private:
  std::vector<const MessageShape*> fields_;
};

/// A message that another program has encoded: the request of a client, or an entry that another member has proposed.
///
/// etcd decodes with Go's protobuf, and all members must decode a committed entry in the same way. The generated C++
/// parser is stricter than Go's in some cases, and less strict in others. It refuses deeply nested unknown groups, of
/// which Go accepts 10,000, and tags and lengths of more than five bytes. But it accepts numbers of more than 64 bits,
/// which would crash an etcd that finds them in its log. So this class first checks every field by Go's rules, without
/// recursion. The generated parser then gets only what both understand. For a message without nested ones, this takes a
/// few nanoseconds.
///
/// The class is pure. It does not copy `bytes`, so they must outlive it.
class ForeignMessage {
 public:
  ForeignMessage(const MessageShape& shape, base::BytesView bytes);

  /// Whether Go's protobuf decodes the message. Strings that are not UTF-8 are not checked here, but by parse_into().
  bool well_formed() const { return depth_ != 0; }
  /// The depth of nested messages. It is 1 if there are none, and at most kMaxMessageDepth. Groups do not count.
  std::size_t depth() const { return depth_; }

  /// Parses the bytes into `message`, without their unknown groups. If you need those, keep the bytes. Returns false if
  /// Go would refuse the bytes too. The generated parser recurses depth() levels, so the stack of the caller must be
  /// large enough.
  [[nodiscard]] bool parse_into(google::protobuf::MessageLite& message) const;

 private:
  const MessageShape& shape_;
  const base::BytesView bytes_;
  std::size_t depth_ = 1;
  /// Whether the generated parser can read the bytes unchanged.
  bool plain_ = true;
};

/// The deepest nesting of messages that Go's protobuf accepts, including the outermost message.
inline constexpr std::size_t kMaxMessageDepth = 10'000;

}  // namespace etcdpp::proto
