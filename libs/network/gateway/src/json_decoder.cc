#include "json_decoder.h"

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include <etcdpp/base/base64.h>
#include <etcdpp/proto/wire.h>

#include "json_tokens.h"
#include "nested_message_writer.h"

namespace etcdpp::gateway {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using Kind = JsonToken::Kind;
using Done = std::expected<void, std::string>;

const FieldDescriptor* find_field(const Descriptor& type, std::string_view name) {
  for (const bool camel_case : {true, false}) {
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor* field = type.field(i);
      if ((camel_case ? field->json_name() : field->name()) == name) return field;
    }
  }
  return nullptr;
}

/// A number may be in quotes.
std::optional<std::string_view> number_text(const JsonToken& token) {
  if (token.kind == Kind::kNumber) return token.raw;
  if (token.kind != Kind::kString) return std::nullopt;
  return leading_number(token.text);
}

class Decoder {
 public:
  Decoder(const Descriptor& type, std::string_view value) : tokens_(value), type_(type) {}

  std::expected<std::string, std::string> run() {
    if (auto opened = open_message(type_); !opened) return std::unexpected(opened.error());
    while (!levels_.empty()) {
      const auto done = levels_.back().list != nullptr ? next_element() : next_field();
      if (!done) return std::unexpected(done.error());
    }
    return out_.take();
  }

 private:
  /// A message that is being read.
  struct Level {
    const Descriptor* type;
    const FieldDescriptor* list = nullptr;  // the repeated field whose elements are being read
    std::uint64_t fields_seen = 0;
    std::uint64_t oneofs_seen = 0;
  };

  Done open_message(const Descriptor& type) {
    const auto token = tokens_.next();
    if (!token) return std::unexpected(token.error());
    if (token->kind != Kind::kObject) return std::unexpected(tokens_.unexpected(*token));
    levels_.push_back({.type = &type});
    return {};
  }

  Done next_field() {
    const auto name = tokens_.next();
    if (!name) return std::unexpected(name.error());
    Level& level = levels_.back();
    if (name->kind == Kind::kObjectEnd) {
      levels_.pop_back();
      if (!levels_.empty()) out_.end_message();
      return {};
    }
    const FieldDescriptor* field = find_field(*level.type, name->text);
    if (field == nullptr) return tokens_.skip_value();
    const std::uint64_t bit = std::uint64_t{1} << field->index();
    if (level.fields_seen & bit) return std::unexpected(tokens_.fault(name->at, "duplicate field " + std::string(name->raw)));
    level.fields_seen |= bit;
    if (tokens_.take_null()) return {};
    if (field->is_repeated()) return open_list(*field);
    if (const auto* oneof = field->containing_oneof()) {
      const std::uint64_t oneof_bit = std::uint64_t{1} << oneof->index();
      if (level.oneofs_seen & oneof_bit) {
        return std::unexpected(tokens_.fault(name->at, "error parsing " + std::string(name->raw) + ", oneof " + std::string(oneof->full_name()) + " is already set"));
      }
      level.oneofs_seen |= oneof_bit;
    }
    return read_value(*field);
  }

  Done open_list(const FieldDescriptor& field) {
    const auto token = tokens_.next();
    if (!token) return std::unexpected(token.error());
    if (token->kind != Kind::kArray) return std::unexpected(tokens_.unexpected(*token));
    levels_.back().list = &field;
    return {};
  }

  Done next_element() {
    if (tokens_.peek() != Kind::kArrayEnd) return read_value(*levels_.back().list);
    levels_.back().list = nullptr;
    return tokens_.next() ? Done() : Done();
  }

  Done read_value(const FieldDescriptor& field) {
    if (field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      auto opened = open_message(*field.message_type());
      if (opened) out_.begin_message(field.number());
      return opened;
    }
    const auto token = tokens_.next();
    if (!token) return std::unexpected(token.error());
    if (write_scalar(field, *token)) return {};
    return std::unexpected(tokens_.fault(token->at, "invalid value for " + std::string(field.type_name()) + " field " + std::string(field.json_name()) + ": " + std::string(token->raw)));
  }

  /// Returns false if the token is no value for the field.
  bool write_scalar(const FieldDescriptor& field, const JsonToken& token) {
    // As in Go's encoding, a zero is left out where its absence means the same.
    const bool always = field.has_presence() || field.is_repeated();
    const auto number = [&](std::uint64_t value) {
      if (always || value != 0) out_.write_varint(field.number(), value);
      return true;
    };
    const auto bytes = [&](std::string_view value) {
      if (always || !value.empty()) out_.write_bytes(field.number(), value);
      return true;
    };
    switch (field.type()) {
      case FieldDescriptor::TYPE_BOOL: return (token.kind == Kind::kTrue || token.kind == Kind::kFalse) && number(token.kind == Kind::kTrue);
      case FieldDescriptor::TYPE_STRING: return token.kind == Kind::kString && bytes(token.text);
      case FieldDescriptor::TYPE_BYTES: return token.kind == Kind::kString && base::decode_base64(token.text, decoded_) && bytes(decoded_);
      case FieldDescriptor::TYPE_ENUM: {
        if (token.kind == Kind::kString) {
          const auto* value = field.enum_type()->FindValueByName(token.text);
          return value == nullptr || number(static_cast<std::uint64_t>(std::int64_t{value->number()}));
        }
        const auto value = token.kind == Kind::kNumber ? whole_number(token.raw) : std::nullopt;
        return value && *value == static_cast<std::int32_t>(*value) && number(static_cast<std::uint64_t>(*value));
      }
      case FieldDescriptor::TYPE_INT32:
      case FieldDescriptor::TYPE_INT64: {
        const auto text = number_text(token);
        const auto value = text ? whole_number(*text) : std::nullopt;
        const bool fits = value && (field.type() == FieldDescriptor::TYPE_INT64 || *value == static_cast<std::int32_t>(*value));
        return fits && number(static_cast<std::uint64_t>(*value));
      }
      case FieldDescriptor::TYPE_UINT32:
      case FieldDescriptor::TYPE_UINT64: {
        const auto text = number_text(token);
        const auto value = text ? whole_unsigned_number(*text) : std::nullopt;
        const bool fits = value && (field.type() == FieldDescriptor::TYPE_UINT64 || *value <= std::numeric_limits<std::uint32_t>::max());
        return fits && number(*value);
      }
      default: return false;  // etcd's requests have no other types
    }
  }

  JsonTokens tokens_;
  const Descriptor& type_;
  std::vector<Level> levels_;
  NestedMessageWriter out_;
  std::string decoded_;
};

}  // namespace

std::expected<std::string, std::string> decode_json(const Descriptor& type, std::string_view value) {
  auto decoded = Decoder(type, value).run();
  if (!decoded) return std::unexpected("proto: " + decoded.error());
  return decoded;
}

}  // namespace etcdpp::gateway
