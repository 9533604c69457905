#include "object_decoder.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/utf8.h>
#include <etcdpp/kubernetes/value.h>

#include "json_reader.h"
#include "key_order.h"
#include "scalar_style.h"
#include "special_messages.h"

namespace etcdpp::kubernetes {

namespace {

/// Whether Go's JSON leaves the value out with `omitempty`.
bool is_empty(const Node& node) {
  if (const std::string* text = node.text()) return text->empty();
  if (const Node::List* items = node.list()) return items->empty();
  if (const Node::Map* members = node.map()) return members->empty();
  if (const bool* yes = std::get_if<bool>(&node.value)) return !*yes;
  if (const std::int64_t* number = std::get_if<std::int64_t>(&node.value)) return *number == 0;
  if (const double* number = std::get_if<double>(&node.value)) return *number == 0;
  return node.is_null();
}

/// Whether a field that types.txt does not have says nothing: it is empty, or a message of empty fields.
bool is_blank(const Node& node) {
  if (const Node::List* items = node.list()) return std::ranges::all_of(*items, is_blank);
  if (const Node::Map* members = node.map()) return std::ranges::all_of(*members, is_blank, &Member::node);
  return is_empty(node) || (node.text() && *node.text() == "0x0000000000000000");
}

/// JSON does not distinguish 5 from 5.0, so whole numbers are written without an exponent.
Node number_node(double number) {
  constexpr double kExact = 9e18;
  if (std::trunc(number) == number && std::abs(number) < kExact) return static_cast<std::int64_t>(number);
  return number;
}

bool is_text(base::BytesView bytes) {
  if (!bytes.empty() && static_cast<unsigned char>(bytes.front()) < ' ') return false;
  for (std::size_t at = 0; at < bytes.size();) {
    const std::size_t length = base::utf8_sequence(bytes.substr(at));
    if (length == 0 || (!is_printable(bytes.substr(at), length) && bytes[at] != '\n' && bytes[at] != '\t')) return false;
    at += length;
  }
  return true;
}

bool is_message(base::BytesView bytes) {
  proto::WireReader reader(bytes);
  while (reader.next_or_group())
    if (reader.is_group()) return false;
  return reader.ok();
}

}  // namespace

bool ObjectDecoder::count_node() {
  if (++nodes_ > kMaxNodes && problem_.empty()) problem_ = "the object has more than " + std::to_string(kMaxNodes) + " fields";
  return problem_.empty();
}

Node ObjectDecoder::message(const Message& type, base::BytesView bytes) {
  if (!count_node()) return {};
  if (depth_ == kMaxDepth) {
    problem_ = "the object is nested more deeply than " + std::to_string(kMaxDepth) + " levels";
    return {};
  }
  if (type.special == Special::kRawJson) return raw_json(bytes);
  if ((type.special == Special::kTime || type.special == Special::kMicroTime) && bytes.empty()) return {};
  ++depth_;
  Node node;
  if (type.is_list()) {
    node = list(type, bytes);
  } else {
    Node::Map fields;
    add_fields(type, bytes, fields);
    sort_members(fields);
    node = special_node(type.special, std::move(fields));
  }
  --depth_;
  return node;
}

void ObjectDecoder::add_fields(const Message& type, base::BytesView bytes, Node::Map& out) {
  struct Slot {
    Node node;
    bool there = false;
  };
  std::vector<Slot> slots(type.fields.size());
  Unknown unknown;
  proto::WireReader reader(bytes);
  while (problem_.empty() && reader.next()) {
    const std::size_t at = type.find(reader.number());
    if (at < slots.size() && add_value(type.fields[at], reader, slots[at].node)) slots[at].there = true;
    else add_unknown(reader, unknown);
  }
  if (!reader.ok() && problem_.empty()) problem_ = "the object's protobuf message is damaged";
  for (std::size_t i = 0; i < slots.size() && problem_.empty(); ++i) {
    const Field& field = type.fields[i];
    Slot& slot = slots[i];
    if (field.shape == Shape::kMap && slot.there) sort_members(*slot.node.map());
    if (!slot.there) {
      if (field.presence == Presence::kUnlessEmpty || field.presence == Presence::kPointer) continue;
      slot.node = absent(field);
    } else if (field.presence == Presence::kUnlessEmpty && is_empty(slot.node)) {
      continue;
    }
    if (field.presence == Presence::kInline && slot.node.map()) std::ranges::move(*slot.node.map(), std::back_inserter(out));
    else out.push_back({std::string(field.name), std::move(slot.node)});
  }
  // Go writes every field that is not a pointer, so objects of older versions have all fields that were removed since.
  // In an object of an unknown kind, a zero may mean something.
  if (&type != &Types::all().any_object()) std::erase_if(unknown, [](const auto& each) { return is_blank(each.second); });
  append(std::move(unknown), out);
}

Node ObjectDecoder::absent(const Field& field) {
  if (!count_node() || field.presence == Presence::kNullPointer || field.shape != Shape::kSingle) return {};
  switch (field.scalar) {
    case Scalar::kMessage: return message(*field.message, {});
    case Scalar::kString: return "";
    case Scalar::kBytes: return {};
    case Scalar::kBool: return false;
    case Scalar::kInt32:
    case Scalar::kInt64:
    case Scalar::kDouble: return std::int64_t{0};
  }
  return {};
}

bool ObjectDecoder::add_value(const Field& field, const proto::WireReader& reader, Node& slot) {
  if (field.shape == Shape::kSingle) return read_value(field, reader, slot);
  if (field.shape == Shape::kMap) return reader.is_bytes() && read_entry(field, reader.bytes(), slot);
  Node item;
  if (!read_value(field, reader, item)) return false;
  if (slot.is_null()) slot = Node::List();
  slot.list()->push_back(std::move(item));
  return true;
}

/// Returns false if the field has another type in the bytes than in the table.
bool ObjectDecoder::read_value(const Field& field, const proto::WireReader& reader, Node& value) {
  if (!count_node()) return true;
  switch (field.scalar) {
    case Scalar::kMessage:
      if (reader.is_bytes()) value = message(*field.message, reader.bytes());
      return reader.is_bytes();
    case Scalar::kString:
      if (reader.is_bytes()) value = reader.bytes();
      return reader.is_bytes();
    case Scalar::kBytes:
      if (reader.is_bytes()) value = base::base64(reader.bytes());
      return reader.is_bytes();
    case Scalar::kBool:
      if (reader.is_varint()) value = reader.varint() != 0;
      return reader.is_varint();
    case Scalar::kInt32:
      if (reader.is_varint()) value = std::int64_t{static_cast<std::int32_t>(reader.varint())};
      return reader.is_varint();
    case Scalar::kInt64:
      if (reader.is_varint()) value = static_cast<std::int64_t>(reader.varint());
      return reader.is_varint();
    case Scalar::kDouble:
      if (reader.type() != proto::WireType::kFixed64) return false;
      value = number_node(std::bit_cast<double>(base::get_le64(reader.value_as_written().data())));
      return true;
  }
  return false;
}

/// An entry of a map is a message with the key in field 1 and the value in field 2.
bool ObjectDecoder::read_entry(const Field& field, base::BytesView bytes, Node& map) {
  Field content = field;
  content.shape = Shape::kSingle;
  content.presence = Presence::kAlways;
  std::string name;
  Node value;
  bool there = false;
  proto::WireReader reader(bytes);
  while (reader.next()) {
    if (reader.number() == 1 && reader.is_bytes()) name = reader.bytes();
    if (reader.number() == 2) there = read_value(content, reader, value);
  }
  if (!reader.ok()) return false;
  // In a map, bytes without contents are not null.
  if (!there && field.scalar == Scalar::kBytes) value = "";
  else if (!there) value = absent(content);
  map.add(std::move(name), std::move(value));
  return true;
}

Node ObjectDecoder::list(const Message& type, base::BytesView bytes) {
  Node items = Node::List();
  proto::WireReader reader(bytes);
  while (problem_.empty() && reader.next())
    if (reader.number() == type.fields.front().number) add_value(type.fields.front(), reader, items);
  if (!reader.ok()) problem_ = "a list in the object is damaged";
  return items;
}

/// Field 1 contains JSON. Newer versions may also write CBOR there, which is shown in base64.
Node ObjectDecoder::raw_json(base::BytesView bytes) {
  base::BytesView raw;
  proto::WireReader reader(bytes);
  while (reader.next())
    if (reader.number() == 1 && reader.is_bytes()) raw = reader.bytes();
  if (raw.empty()) return {};
  nodes_ += raw.size() / 4;  // an estimate, which limits the sum of all such fields
  if (auto json = read_json(raw, kMaxNodes - std::min(nodes_, kMaxNodes))) return std::move(*json);
  return base::base64(raw);
}

void ObjectDecoder::add_unknown(const proto::WireReader& reader, Unknown& unknown) {
  if (!count_node()) return;
  Node value;
  if (reader.is_varint()) value = reader.varint() <= INT64_MAX ? Node(static_cast<std::int64_t>(reader.varint())) : Node(reader.varint());
  else if (reader.is_bytes()) value = guess(reader.bytes());
  else value = "0x" + base::hex(reader.value_as_written());
  const auto [there, is_new] = unknown.try_emplace(reader.number());
  if (is_new) {
    there->second = std::move(value);
  } else if (Node::List* items = there->second.list()) {
    items->push_back(std::move(value));
  } else {
    Node::List both;
    both.push_back(std::move(there->second));
    both.push_back(std::move(value));
    there->second = std::move(both);
  }
}

void ObjectDecoder::append(Unknown unknown, Node::Map& out) {
  for (auto& [number, node] : unknown) out.push_back({std::to_string(number), std::move(node)});
}

/// The wire format does not tell whether a field contains a text, a message or bytes.
Node ObjectDecoder::guess(base::BytesView bytes) {
  constexpr int kDeepestGuess = 30;
  if (is_text(bytes)) return bytes;
  if (depth_ >= kDeepestGuess || !is_message(bytes)) return base::base64(bytes);
  ++depth_;
  Unknown unknown;
  proto::WireReader reader(bytes);
  while (problem_.empty() && reader.next()) add_unknown(reader, unknown);
  Node::Map fields;
  append(std::move(unknown), fields);
  --depth_;
  return fields;
}

}  // namespace etcdpp::kubernetes
