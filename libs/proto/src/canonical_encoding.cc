#include <etcdpp/proto/canonical_encoding.h>

#include <cstdint>
#include <memory>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <etcdpp/proto/errc.h>
#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/proto/wire.h>

namespace etcdpp::proto {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

constexpr int kMaxCheckedDepth = 100;

inline bool take_shortest_varint(base::BytesView& in, std::uint64_t& value) {
  const char* begin = in.data();
  return base::take_varint(in, value) && (in.data() == begin + 1 || in.data()[-1] != 0);
}

/// Whether the field holds one varint, and a decoder stores `value` in it unchanged.
bool holds_varint(const FieldDescriptor& field, std::uint64_t value) {
  if (field.is_repeated()) return false;
  switch (field.type()) {
    case FieldDescriptor::TYPE_INT64:
    case FieldDescriptor::TYPE_UINT64:
      return true;
    case FieldDescriptor::TYPE_BOOL:
      return value <= 1;
    case FieldDescriptor::TYPE_ENUM:
      return static_cast<std::int64_t>(value) == static_cast<std::int32_t>(value);
    default:
      return false;
  }
}

bool is_canonical(const Descriptor& type, base::BytesView bytes, int depth) {
  if (depth > kMaxCheckedDepth) return false;
  // The search for a field goes on where the last one ended, so it finds no field that is unknown or out of order.
  int index = 0;
  std::uint64_t last_number = 0;
  bool has_oneof_member = false;
  while (!bytes.empty()) {
    std::uint64_t tag = 0;
    std::uint64_t value = 0;  // or the length
    if (!take_shortest_varint(bytes, tag) || !take_shortest_varint(bytes, value)) return false;
    const std::uint64_t number = tag >> 3;
    while (index < type.field_count() && static_cast<std::uint64_t>(type.field(index)->number()) != number) ++index;
    if (index == type.field_count()) return false;
    const FieldDescriptor& field = *type.field(index);
    if (number < last_number || (number == last_number && !field.is_repeated())) return false;
    last_number = number;
    if (value == 0 && !field.is_repeated() && !field.has_presence()) return false;
    if (field.containing_oneof() != nullptr) {
      if (has_oneof_member) return false;
      has_oneof_member = true;
    }

    const auto wire_type = static_cast<WireType>(tag & 7);
    if (wire_type == WireType::kVarint && holds_varint(field, value)) continue;
    if (wire_type != WireType::kBytes || value > bytes.size()) return false;
    const FieldDescriptor::Type kind = field.type();
    if (kind == FieldDescriptor::TYPE_MESSAGE) {
      if (!is_canonical(*field.message_type(), bytes.substr(0, value), depth + 1)) return false;
    } else if (kind != FieldDescriptor::TYPE_BYTES && kind != FieldDescriptor::TYPE_STRING) {
      return false;
    }
    bytes.remove_prefix(value);
  }
  return true;
}

}  // namespace

base::Result<base::BytesView> canonical_encoding(const Descriptor& type, base::BytesView bytes, base::Bytes& storage) {
  if (is_canonical(type, bytes, 1)) return bytes;
  const std::unique_ptr<google::protobuf::Message> message(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
  if (!ForeignMessage(MessageShape::of(type), bytes).parse_into(*message)) return base::Error(Errc::kMalformed);
  message->DiscardUnknownFields();
  if (!message->SerializeToString(&storage)) return base::Error(Errc::kMalformed);
  return base::BytesView(storage);
}

}  // namespace etcdpp::proto
