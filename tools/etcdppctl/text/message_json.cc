#include "message_json.h"

#include <google/protobuf/descriptor.h>

#include <etcdpp/base/base64.h>

#include "go_text.h"

namespace etcdpp::ctl {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::OneofDescriptor;
using google::protobuf::Reflection;

bool is_id(std::string_view name) {
  return name == "cluster_id" || name == "member_id" || name == "ID";
}

/// Turns "target_union" into "TargetUnion", as Go names the field of a oneof.
std::string camel_case(std::string_view name) {
  std::string out;
  bool upper = true;
  for (char c : name) {
    if (c == '_') {
      upper = true;
      continue;
    }
    out += upper && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    upper = false;
  }
  return out;
}

std::string text_of(const FieldDescriptor& field, const std::string& value) {
  return field.type() == FieldDescriptor::TYPE_BYTES ? '"' + base::base64(value) + '"' : json_quote(value);
}

std::string unsigned_text(const FieldDescriptor& field, std::uint64_t value, IdStyle ids) {
  if (ids == IdStyle::kHexString && is_id(field.name())) return '"' + hex(value) + '"';
  return std::to_string(value);
}

/// The value of a field or, if it is repeated, its element `i`.
std::string value_json(const Message& message, const FieldDescriptor& field, int i, IdStyle ids) {
  const Reflection& in = *message.GetReflection();
  const bool one = !field.is_repeated();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return std::to_string(one ? in.GetInt32(message, &field) : in.GetRepeatedInt32(message, &field, i));
    case FieldDescriptor::CPPTYPE_INT64:
      return std::to_string(one ? in.GetInt64(message, &field) : in.GetRepeatedInt64(message, &field, i));
    case FieldDescriptor::CPPTYPE_UINT32:
      return std::to_string(one ? in.GetUInt32(message, &field) : in.GetRepeatedUInt32(message, &field, i));
    case FieldDescriptor::CPPTYPE_UINT64:
      return unsigned_text(field, one ? in.GetUInt64(message, &field) : in.GetRepeatedUInt64(message, &field, i), ids);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return std::to_string(one ? in.GetDouble(message, &field) : in.GetRepeatedDouble(message, &field, i));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return std::to_string(one ? in.GetFloat(message, &field) : in.GetRepeatedFloat(message, &field, i));
    case FieldDescriptor::CPPTYPE_BOOL:
      return (one ? in.GetBool(message, &field) : in.GetRepeatedBool(message, &field, i)) ? "true" : "false";
    case FieldDescriptor::CPPTYPE_ENUM:
      return std::to_string(one ? in.GetEnumValue(message, &field) : in.GetRepeatedEnumValue(message, &field, i));
    case FieldDescriptor::CPPTYPE_STRING:
      return text_of(field, one ? in.GetString(message, &field) : in.GetRepeatedString(message, &field, i));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return message_json(one ? in.GetMessage(message, &field) : in.GetRepeatedMessage(message, &field, i), ids);
  }
  return "null";
}

}  // namespace

std::string message_json(const Message& message, IdStyle ids) {
  const auto& descriptor = *message.GetDescriptor();
  const Reflection& in = *message.GetReflection();
  std::string out = "{";
  const auto add = [&](std::string_view name, const std::string& value) {
    if (out.size() > 1) out += ',';
    out += json_quote(name) + ':' + value;
  };
  for (int i = 0; i < descriptor.field_count(); ++i) {
    const FieldDescriptor& field = *descriptor.field(i);
    if (const OneofDescriptor* oneof = field.real_containing_oneof()) {
      if (oneof->field(0) != &field) continue;
      const FieldDescriptor* chosen = in.GetOneofFieldDescriptor(message, oneof);
      add(camel_case(oneof->name()),
          chosen ? '{' + json_quote(chosen->name()) + ':' + value_json(message, *chosen, 0, ids) + '}' : "null");
    } else if (field.is_repeated()) {
      const int size = in.FieldSize(message, &field);
      if (size == 0) continue;
      std::string list = "[";
      for (int at = 0; at < size; ++at) list += (at ? "," : "") + value_json(message, field, at, ids);
      add(field.name(), list + "]");
    } else if (in.HasField(message, &field)) {
      add(field.name(), value_json(message, field, 0, ids));
    }
  }
  return out + "}";
}

}  // namespace etcdpp::ctl
