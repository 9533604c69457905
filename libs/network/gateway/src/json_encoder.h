#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/base64.h>

#include "json_text.h"

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
}  // namespace google::protobuf

namespace etcdpp::gateway {

/// Turns the protobuf bytes of a message into JSON while they arrive in pieces of any size. The JSON is that of Go's
/// protojson with etcd's options: names as in the schema, numbers of 64 bits in quotes, bytes in base64, and no fields
/// that are not set.
///
///     JsonEncoder encoder(type, Html::kPlain);
///     while (…) if (!encoder.write(piece, json)) …;  // malformed
///     if (!encoder.end(json)) …;                     // incomplete
///
/// Memory: 48 bytes for each open message, and the current text if a field is a string. Values of type bytes pass
/// through. Therefore, the elements of a repeated field must be together, as every encoder writes them; anything else is
/// malformed. Pure.
class JsonEncoder {
 public:
  JsonEncoder(const google::protobuf::Descriptor& type, Html html);

  /// Appends the JSON for the next bytes to `out`. Returns false if they are malformed.
  bool write(std::string_view bytes, std::string& out);
  /// The message is complete. Returns false if it is not.
  bool end(std::string& out);

 private:
  /// What the next byte belongs to.
  enum class Part : std::uint8_t { kTag, kNumber, kLength, kBytes, kText, kSkipped };

  struct Level {
    const google::protobuf::Descriptor* type;
    std::uint64_t left;                                       // the bytes that have not arrived
    const google::protobuf::FieldDescriptor* list = nullptr;  // the repeated field whose elements are being written
    std::uint64_t written = 0;                                // the fields that have been written, by their indices
  };

  void begin(std::string& out);
  /// Takes the bytes of a varint. Returns false if it is malformed; `varint_complete_` tells whether it is complete.
  bool take_varint(std::string_view& bytes);
  void take_content(std::string_view& bytes, std::string& out);
  bool on_tag(std::string& out);
  bool on_number(std::string& out);
  bool on_length(std::string& out);
  bool begin_content(Part part, std::uint64_t length, std::string& out);
  void end_content(std::string& out);
  /// The current field is complete, and perhaps the messages that it ends.
  void end_field(std::string& out);
  /// Writes what comes before a value: the comma, the name, the bracket. Returns false if the field was written before.
  bool begin_value(std::string& out);
  /// Whether the current field is left out if it is zero or empty.
  bool omits_zero() const;
  bool was_written() const;

  const Html html_;
  std::vector<Level> levels_;
  bool begun_ = false;
  Part part_ = Part::kTag;
  std::uint64_t varint_ = 0;
  unsigned varint_bits_ = 0;
  bool varint_complete_ = false;
  const google::protobuf::FieldDescriptor* field_ = nullptr;  // the current field; null if its value is skipped
  std::optional<std::uint64_t> packed_until_;                 // Level::left at the end of a packed field
  std::uint64_t content_left_ = 0;
  base::Base64Writer base64_;
  std::string text_;
};

}  // namespace etcdpp::gateway
