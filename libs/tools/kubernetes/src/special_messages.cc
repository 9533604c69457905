#include "special_messages.h"

#include <chrono>
#include <cstdio>

namespace etcdpp::kubernetes {

namespace {

std::int64_t number_in(const Node& fields, std::string_view name) {
  const Node* field = fields.find(name);
  const std::int64_t* number = field ? std::get_if<std::int64_t>(&field->value) : nullptr;
  return number ? *number : 0;
}

Node take(Node& fields, std::string_view name) {
  Node* field = fields.find(name);
  return field ? std::move(*field) : Node();
}

/// RFC 3339 in UTC. A time that this format cannot express stays a number of seconds.
Node time_text(const Node& fields, bool with_microseconds) {
  constexpr std::int64_t kYear1 = -62'135'596'800, kYear10000 = 253'402'300'800;
  const std::int64_t seconds = number_in(fields, "seconds");
  if (seconds < kYear1 || seconds >= kYear10000) return seconds;
  const std::chrono::sys_seconds time{std::chrono::seconds(seconds)};
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{day};
  const std::chrono::hh_mm_ss clock{time - day};
  char text[64];
  std::snprintf(text, sizeof text, "%04d-%02u-%02uT%02d:%02d:%02d", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()),
                static_cast<int>(clock.seconds().count()));
  std::string out = text;
  if (with_microseconds) {
    std::snprintf(text, sizeof text, ".%06d", static_cast<int>(number_in(fields, "nanos") / 1000 % 1'000'000));
    out += text;
  }
  return out + "Z";
}

}  // namespace

Node special_node(Special special, Node fields) {
  switch (special) {
    case Special::kTime: return time_text(fields, false);
    case Special::kMicroTime: return time_text(fields, true);
    case Special::kQuantity: {
      Node text = take(fields, "string");
      return text.text() && text.text()->empty() ? Node("0") : text;
    }
    case Special::kIntOrString: return take(fields, number_in(fields, "type") == 0 ? "intVal" : "strVal");
    case Special::kSchemaOrList: {
      Node list = take(fields, "jSONSchemas");
      return list.is_null() ? take(fields, "schema") : list;
    }
    case Special::kSchemaOrBool: {
      Node schema = take(fields, "schema");
      return schema.is_null() ? take(fields, "allows") : schema;
    }
    case Special::kSchemaOrStrings: {
      Node names = take(fields, "property");
      return names.is_null() ? take(fields, "schema") : names;
    }
    case Special::kRawJson:
    case Special::kNone: break;
  }
  return fields;
}

}  // namespace etcdpp::kubernetes
