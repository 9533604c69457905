#include "types.h"

#include <algorithm>
#include <charconv>
#include <string>

#include <etcdpp/base/assert.h>

namespace etcdpp::kubernetes {

namespace {

constexpr std::pair<std::string_view, Special> kSpecials[] = {
    {"meta.v1.Time", Special::kTime},
    {"meta.v1.MicroTime", Special::kMicroTime},
    {"resource.Quantity", Special::kQuantity},
    {"intstr.IntOrString", Special::kIntOrString},
    {"meta.v1.FieldsV1", Special::kRawJson},
    {"runtime.RawExtension", Special::kRawJson},
    {".JSON", Special::kRawJson},
    {".JSONSchemaPropsOrArray", Special::kSchemaOrList},
    {".JSONSchemaPropsOrBool", Special::kSchemaOrBool},
    {".JSONSchemaPropsOrStringArray", Special::kSchemaOrStrings},
};

constexpr std::pair<std::string_view, Scalar> kScalars[] = {
    {"string", Scalar::kString}, {"bytes", Scalar::kBytes}, {"bool", Scalar::kBool},
    {"int32", Scalar::kInt32},   {"int64", Scalar::kInt64}, {"double", Scalar::kDouble},
};

/// Cuts off the text before the next `separator`.
std::string_view take(std::string_view& text, char separator) {
  const std::size_t at = std::min(text.find(separator), text.size());
  const std::string_view piece = text.substr(0, at);
  text.remove_prefix(std::min(at + 1, text.size()));
  return piece;
}

}  // namespace

std::size_t Message::find(std::uint32_t number) const {
  const auto there = std::ranges::lower_bound(fields, number, {}, &Field::number);
  return there != fields.end() && there->number == number ? static_cast<std::size_t>(there - fields.begin()) : fields.size();
}

const Types& Types::all() {
  static const Types types;
  return types;
}

const Message* Types::of(std::string_view api_version, std::string_view kind) const {
  const auto there = kinds_.find(std::string(api_version) + ' ' + std::string(kind));
  return there == kinds_.end() ? nullptr : there->second;
}

Message& Types::named(std::string_view name) {
  auto& message = messages_[name];
  if (message) return *message;
  message = std::make_unique<Message>();
  for (const auto& [end, special] : kSpecials)
    if (name.ends_with(end)) message->special = special;
  return *message;
}

Field Types::read_field(std::string_view line) {
  Field field;
  const char* behind = std::from_chars(line.data(), line.data() + line.size(), field.number).ptr;
  line.remove_prefix(static_cast<std::size_t>(behind - line.data()));
  field.presence = static_cast<Presence>(line.front());
  line.remove_prefix(1);
  field.name = take(line, ' ');
  if (line.starts_with("[]") || line.starts_with("{}")) {
    field.shape = line.front() == '[' ? Shape::kList : Shape::kMap;
    line.remove_prefix(2);
  }
  const auto scalar = std::ranges::find(kScalars, line, &std::pair<std::string_view, Scalar>::first);
  if (scalar != std::end(kScalars)) field.scalar = scalar->second;
  else field.message = &named(line);
  return field;
}

Types::Types() {
  Message* message = nullptr;
  for (std::string_view rest = kTypesText; !rest.empty();) {
    std::string_view line = take(rest, '\n');
    if (line.empty() || line.starts_with('#')) continue;
    if (line.starts_with("message ")) {
      message = &named(line.substr(8));
    } else if (line.starts_with("kind ")) {
      const std::size_t message_at = line.rfind(' ');
      kinds_[line.substr(5, message_at - 5)] = &named(line.substr(message_at + 1));
    } else {
      ETCDPP_ASSERT(message, "a field in types.txt stands below its message");
      message->fields.push_back(read_field(line));
    }
  }
  any_object_.fields.push_back(read_field("1=metadata apimachinery.pkg.apis.meta.v1.ObjectMeta"));
}

}  // namespace etcdpp::kubernetes
