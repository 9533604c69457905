#include "json_encoder.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <limits>
#include <utility>

#include <etcdpp/proto/wire.h>

namespace etcdpp::gateway {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using proto::WireType;

/// The outermost message ends when the caller says so.
constexpr std::uint64_t kUnknownLength = std::numeric_limits<std::uint64_t>::max();

bool is_number(const FieldDescriptor& field) {
  return field.cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE && field.cpp_type() != FieldDescriptor::CPPTYPE_STRING;
}

void append_number(const FieldDescriptor& field, std::uint64_t value, std::string& out) {
  switch (field.type()) {
    case FieldDescriptor::TYPE_BOOL: out.append(value != 0 ? "true" : "false"); break;
    case FieldDescriptor::TYPE_INT64: out.append(1, '"').append(std::to_string(static_cast<std::int64_t>(value))).append(1, '"'); break;
    case FieldDescriptor::TYPE_UINT64: out.append(1, '"').append(std::to_string(value)).append(1, '"'); break;
    case FieldDescriptor::TYPE_UINT32: out.append(std::to_string(static_cast<std::uint32_t>(value))); break;
    case FieldDescriptor::TYPE_ENUM:
      if (const auto* known = field.enum_type()->FindValueByNumber(static_cast<std::int32_t>(value))) {
        out.append(1, '"').append(known->name()).append(1, '"');
        break;
      }
      [[fallthrough]];
    default: out.append(std::to_string(static_cast<std::int32_t>(value)));
  }
}

}  // namespace

JsonEncoder::JsonEncoder(const Descriptor& type, Html html) : html_(html) { levels_.push_back({.type = &type, .left = kUnknownLength}); }

void JsonEncoder::begin(std::string& out) {
  if (!std::exchange(begun_, true)) out.push_back('{');
}

bool JsonEncoder::write(std::string_view bytes, std::string& out) {
  begin(out);
  while (!bytes.empty()) {
    if (part_ == Part::kBytes || part_ == Part::kText || part_ == Part::kSkipped) {
      take_content(bytes, out);
      continue;
    }
    if (!take_varint(bytes)) return false;
    if (!varint_complete_) return true;
    if (!(part_ == Part::kTag ? on_tag(out) : part_ == Part::kNumber ? on_number(out) : on_length(out))) return false;
    varint_ = 0;
    varint_bits_ = 0;
  }
  return true;
}

bool JsonEncoder::end(std::string& out) {
  begin(out);
  if (levels_.size() != 1 || part_ != Part::kTag || varint_bits_ != 0) return false;
  out.append(levels_.back().list != nullptr ? "]}" : "}");
  return true;
}

bool JsonEncoder::take_varint(std::string_view& bytes) {
  varint_complete_ = false;
  while (!bytes.empty() && !varint_complete_) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    if (levels_.back().left == 0 || varint_bits_ == 7 * proto::kMaxVarintSize) return false;
    --levels_.back().left;
    varint_ |= std::uint64_t{byte & 0x7fu} << varint_bits_;
    varint_bits_ += 7;
    varint_complete_ = byte < 0x80;
    bytes.remove_prefix(1);
  }
  return true;
}

bool JsonEncoder::on_tag(std::string& out) {
  const std::uint64_t number = varint_ >> 3;
  if (number == 0 || number > static_cast<std::uint64_t>(FieldDescriptor::kMaxNumber)) return false;
  field_ = levels_.back().type->FindFieldByNumber(static_cast<int>(number));
  switch (static_cast<WireType>(varint_ & 7)) {
    case WireType::kVarint:
      if (field_ != nullptr && !is_number(*field_)) field_ = nullptr;
      part_ = Part::kNumber;
      return true;
    case WireType::kBytes:
      if (field_ != nullptr && is_number(*field_) && !field_->is_repeated()) field_ = nullptr;
      part_ = Part::kLength;
      return true;
    case WireType::kFixed64: return begin_content(Part::kSkipped, 8, out);
    case WireType::kFixed32: return begin_content(Part::kSkipped, 4, out);
    default: return false;
  }
}

bool JsonEncoder::omits_zero() const { return !field_->has_presence() && !field_->is_repeated(); }

bool JsonEncoder::was_written() const { return (levels_.back().written >> field_->index() & 1) != 0; }

bool JsonEncoder::on_number(std::string& out) {
  if (field_ != nullptr && varint_ == 0 && omits_zero()) {
    if (was_written()) return false;
  } else if (field_ != nullptr) {
    if (!begin_value(out)) return false;
    append_number(*field_, varint_, out);
  }
  const std::uint64_t left = levels_.back().left;
  if (packed_until_ && left < *packed_until_) return false;
  if (packed_until_ && left > *packed_until_) return true;
  packed_until_.reset();
  end_field(out);
  return true;
}

bool JsonEncoder::on_length(std::string& out) {
  const std::uint64_t length = varint_;
  Level& level = levels_.back();
  if (length > level.left) return false;
  if (field_ == nullptr) return begin_content(Part::kSkipped, length, out);
  if (is_number(*field_)) {
    if (length == 0) return end_field(out), true;
    packed_until_ = level.left - length;
    part_ = Part::kNumber;
    return true;
  }
  if (length == 0 && field_->cpp_type() == FieldDescriptor::CPPTYPE_STRING && omits_zero()) {
    if (was_written()) return false;
    end_field(out);
    return true;
  }
  if (!begin_value(out)) return false;
  if (field_->type() == FieldDescriptor::TYPE_STRING) return begin_content(Part::kText, length, out);
  if (field_->type() == FieldDescriptor::TYPE_BYTES) {
    out.push_back('"');
    return begin_content(Part::kBytes, length, out);
  }
  level.left -= length;
  out.push_back('{');
  levels_.push_back({.type = field_->message_type(), .left = length});
  end_field(out);
  return true;
}

bool JsonEncoder::begin_content(Part part, std::uint64_t length, std::string& out) {
  if (length > levels_.back().left) return false;
  levels_.back().left -= length;
  part_ = part;
  content_left_ = length;
  if (length == 0) end_content(out);
  return true;
}

void JsonEncoder::take_content(std::string_view& bytes, std::string& out) {
  const std::string_view piece = bytes.substr(0, static_cast<std::size_t>(std::min<std::uint64_t>(content_left_, bytes.size())));
  bytes.remove_prefix(piece.size());
  content_left_ -= piece.size();
  if (part_ == Part::kBytes) base64_.write(piece, out);
  if (part_ == Part::kText) text_.append(piece);
  if (content_left_ == 0) end_content(out);
}

void JsonEncoder::end_content(std::string& out) {
  if (part_ == Part::kBytes) {
    base64_.end(out);
    out.push_back('"');
  } else if (part_ == Part::kText) {
    append_json_string(text_, html_, out);
    std::string().swap(text_);
  }
  end_field(out);
}

void JsonEncoder::end_field(std::string& out) {
  part_ = Part::kTag;
  for (; levels_.size() > 1 && levels_.back().left == 0; levels_.pop_back()) out.append(levels_.back().list != nullptr ? "]}" : "}");
}

bool JsonEncoder::begin_value(std::string& out) {
  Level& level = levels_.back();
  if (level.list == field_) {
    out.push_back(',');
    return true;
  }
  if (std::exchange(level.list, nullptr) != nullptr) out.push_back(']');
  if (was_written()) return false;
  if (level.written != 0) out.push_back(',');
  level.written |= std::uint64_t{1} << field_->index();
  out.append(1, '"').append(field_->name()).append("\":");
  if (field_->is_repeated()) {
    out.push_back('[');
    level.list = field_;
  }
  return true;
}

}  // namespace etcdpp::gateway
