#include <etcdpp/state/entry/request_codec.h>

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>

namespace etcdpp::server {

namespace {

using google::protobuf::io::CodedOutputStream;

constexpr std::uint32_t kLengthDelimited = 2;

std::uint32_t tag(std::uint32_t field, std::uint32_t wire_type) { return field << 3 | wire_type; }

std::size_t header_size(const RequestHeader& header) {
  std::size_t size = 0;
  if (header.id != 0) size += 1 + CodedOutputStream::VarintSize64(header.id);
  if (!header.username.empty())
    size += 1 + CodedOutputStream::VarintSize32(static_cast<std::uint32_t>(header.username.size())) + header.username.size();
  if (header.auth_revision != 0) size += 1 + CodedOutputStream::VarintSize64(header.auth_revision);
  return size;
}

std::uint8_t* write_header(const RequestHeader& header, std::uint8_t* out) {
  if (header.id != 0) {
    out = CodedOutputStream::WriteVarint32ToArray(tag(1, 0), out);
    out = CodedOutputStream::WriteVarint64ToArray(header.id, out);
  }
  if (!header.username.empty()) {
    out = CodedOutputStream::WriteVarint32ToArray(tag(2, kLengthDelimited), out);
    out = CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(header.username.size()), out);
    out = std::copy(header.username.begin(), header.username.end(), out);
  }
  if (header.auth_revision != 0) {
    out = CodedOutputStream::WriteVarint32ToArray(tag(3, 0), out);
    out = CodedOutputStream::WriteVarint64ToArray(header.auth_revision, out);
  }
  return out;
}

std::uint8_t* write_message(std::uint32_t field, std::string_view bytes, std::uint8_t* out) {
  out = CodedOutputStream::WriteVarint32ToArray(tag(field, kLengthDelimited), out);
  out = CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(bytes.size()), out);
  return std::copy(bytes.begin(), bytes.end(), out);
}

}  // namespace

base::SharedBytes encode_request(RequestField field, std::string_view request, const RequestHeader& header) {
  const auto number = static_cast<std::uint32_t>(field);
  const auto header_number = static_cast<std::uint32_t>(RequestField::kHeader);
  const std::size_t head = header_size(header);
  const std::size_t request_size = CodedOutputStream::VarintSize32(tag(number, kLengthDelimited)) +
                                   CodedOutputStream::VarintSize32(static_cast<std::uint32_t>(request.size())) +
                                   request.size();
  const std::size_t total = request_size + CodedOutputStream::VarintSize32(tag(header_number, kLengthDelimited)) +
                            CodedOutputStream::VarintSize32(static_cast<std::uint32_t>(head)) + head;
  base::SharedBytes bytes(total + (header.lease_expired ? 1 + CodedOutputStream::VarintSize64(header.id) : 0));
  auto* out = reinterpret_cast<std::uint8_t*>(bytes.mutable_data());
  if (header.lease_expired) out = CodedOutputStream::WriteVarint64ToArray(header.id, CodedOutputStream::WriteVarint32ToArray(tag(1, 0), out));
  const auto write_head = [&](std::uint8_t* at) {
    at = CodedOutputStream::WriteVarint32ToArray(tag(header_number, kLengthDelimited), at);
    at = CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(head), at);
    return write_header(header, at);
  };
  if (number < header_number) {
    out = write_message(number, request, out);
    write_head(out);
  } else {
    out = write_head(out);
    write_message(number, request, out);
  }
  return bytes;
}

}  // namespace etcdpp::server
