#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace etcdpp::kubernetes {

/// When a field is written, by the rules of Go's JSON. types.txt uses the same signs.
enum class Presence : char {
  kAlways = '=',
  kUnlessEmpty = '?',
  kPointer = '*',      ///< left out when absent
  kNullPointer = '!',  ///< null when absent
  kInline = '<',       ///< the contents stand in the place of the field
};
enum class Shape : std::uint8_t { kSingle, kList, kMap };
enum class Scalar : std::uint8_t { kMessage, kString, kBytes, kBool, kInt32, kInt64, kDouble };

/// Messages that are not written as a map of their fields.
enum class Special : std::uint8_t { kNone, kTime, kMicroTime, kQuantity, kIntOrString, kRawJson, kSchemaOrList, kSchemaOrBool, kSchemaOrStrings };

struct Message;
struct Field {
  std::uint32_t number = 0;
  Presence presence{};
  std::string_view name;
  Shape shape{};
  Scalar scalar{};
  const Message* message = nullptr;
};
struct Message {
  std::vector<Field> fields;  ///< ordered by number
  Special special{};

  /// The position of a field in `fields`, or fields.size() if this version does not know it.
  std::size_t find(std::uint32_t number) const;
  /// Whether the message is written as the list that it contains, as ExtraValue is.
  bool is_list() const { return fields.size() == 1 && fields.front().presence == Presence::kInline && fields.front().shape == Shape::kList; }
};

/// The messages of Kubernetes, read from types.txt, which is part of the program. Threads: any.
class Types {
 public:
  /// They are read once, in about a millisecond, and exist until the end of the process.
  static const Types& all();

  /// The message of an object, or null if this version does not know the kind.
  const Message* of(std::string_view api_version, std::string_view kind) const;
  /// What all objects have in common: field 1 is `metadata`.
  const Message& any_object() const { return any_object_; }

 private:
  Types();
  Message& named(std::string_view name);
  Field read_field(std::string_view line);

  std::unordered_map<std::string_view, std::unique_ptr<Message>> messages_;
  std::unordered_map<std::string_view, const Message*> kinds_;  ///< by "<apiVersion> <kind>", as in types.txt
  Message any_object_;
};

/// The contents of types.txt.
extern const std::string_view kTypesText;

}  // namespace etcdpp::kubernetes
