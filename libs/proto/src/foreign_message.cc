#include <etcdpp/proto/foreign_message.h>

#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <mutex>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message_lite.h>

#include <etcdpp/proto/wire.h>

namespace etcdpp::proto {

namespace {

/// The generated parser reads tags and lengths up to this size.
constexpr std::size_t kMaxHeaderVarint = 5;
/// The default limit of nested messages in the generated parser.
constexpr std::size_t kDefaultDepth = 100;

/// Calls `visit.field` for each field that contains no known message. For each field that does, it calls `visit.open`
/// before the fields of that message, and `visit.close` after them. Returns false if Go's protobuf refuses the bytes.
template <typename Visitor>
bool walk(const MessageShape& outermost, base::BytesView bytes, Visitor& visit) {
  struct Level {
    WireReader reader;
    const MessageShape* shape;
  };
  std::vector<Level> above;  // for a message without nested ones, it stays empty and allocates nothing
  Level level{WireReader(bytes), &outermost};
  for (;;) {
    WireReader& reader = level.reader;
    if (!reader.next_or_group()) {
      if (!reader.ok()) return false;
      if (above.empty()) return true;
      visit.close();
      level = above.back();
      above.pop_back();
      continue;
    }
    const MessageShape* inner = reader.is_bytes() ? level.shape->field(reader.number()) : nullptr;
    if (!inner) {
      visit.field(reader);
      continue;
    }
    if (above.size() + 2 > kMaxMessageDepth) return false;
    visit.open(reader, above.size() + 2);
    const base::BytesView nested = reader.bytes();
    if (above.capacity() == 0) above.reserve(8);
    above.push_back(level);
    level = {WireReader(nested), inner};
  }
}

/// Finds the depth of the message, and whether the generated parser can read it unchanged.
struct Inspector {
  std::size_t depth = 1;
  bool plain = true;

  void field(const WireReader& reader) {
    const std::size_t length_size = reader.is_bytes() ? reader.value_as_written().size() - reader.bytes().size() : 0;
    if (reader.is_group() || reader.tag_as_written().size() > kMaxHeaderVarint || length_size > kMaxHeaderVarint) plain = false;
  }
  void open(const WireReader& reader, std::size_t level) {
    field(reader);
    depth = std::max(depth, level);
  }
  void close() {}
};

/// Writes the same message without groups, and with short tags and lengths.
struct Rewriter {
  base::Bytes out;
  std::vector<std::size_t> open_lengths{};

  void tag(const WireReader& reader) {
    append_varint(std::uint64_t{reader.number()} << 3 | static_cast<std::uint64_t>(reader.type()), out);
  }
  void field(const WireReader& reader) {
    if (reader.is_group()) return;
    tag(reader);
    if (!reader.is_bytes()) {
      out.append(reader.value_as_written());
      return;
    }
    append_varint(reader.bytes().size(), out);
    out.append(reader.bytes());
  }
  void open(const WireReader& reader, std::size_t) {
    tag(reader);
    open_lengths.push_back(out.size());
    out.append(kMaxHeaderVarint, '\0');
  }
  /// Only now is the length known. It always takes five bytes.
  void close() {
    const std::size_t at = open_lengths.back();
    open_lengths.pop_back();
    std::size_t length = out.size() - at - kMaxHeaderVarint;
    for (std::size_t i = 0; i < kMaxHeaderVarint; ++i, length >>= 7)
      out[at + i] = static_cast<char>((length & 0x7f) | (i + 1 < kMaxHeaderVarint ? 0x80 : 0));
  }
};

}  // namespace

const MessageShape& MessageShape::of(const google::protobuf::Descriptor& type) {
  static std::recursive_mutex mutex;
  static auto& known = *new std::map<const google::protobuf::Descriptor*, std::unique_ptr<MessageShape>>;
  std::lock_guard lock(mutex);
  auto& shape = known[&type];
  if (shape) return *shape;
  // The shape is stored before its fields are read, because a message may contain messages of its own type.
  shape = std::make_unique<MessageShape>();
  MessageShape& made = *shape;
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::FieldDescriptor& field = *type.field(i);
    if (!field.message_type()) continue;
    const auto number = static_cast<std::size_t>(field.number());
    if (made.fields_.size() <= number) made.fields_.resize(number + 1);
    made.fields_[number] = &of(*field.message_type());
  }
  return made;
}

ForeignMessage::ForeignMessage(const MessageShape& shape, base::BytesView bytes) : shape_(shape), bytes_(bytes) {
  Inspector inspector;
  const bool good = walk(shape, bytes, inspector);
  depth_ = good ? inspector.depth : 0;
  plain_ = inspector.plain;
}

bool ForeignMessage::parse_into(google::protobuf::MessageLite& message) const {
  if (!well_formed()) return false;
  Rewriter rewritten;
  if (!plain_ && !walk(shape_, bytes_, rewritten)) return false;
  const base::BytesView clean = plain_ ? bytes_ : base::BytesView(rewritten.out);
  if (clean.size() > std::numeric_limits<int>::max()) return false;
  const int size = static_cast<int>(clean.size());
  if (depth_ <= kDefaultDepth) return message.ParseFromArray(clean.data(), size);
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(clean.data()), size);
  in.SetRecursionLimit(kMaxMessageDepth);
  return message.ParseFromCodedStream(&in) && in.ConsumedEntireMessage();
}

}  // namespace etcdpp::proto
