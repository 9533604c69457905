#include <etcdpp/api/call/request_log.h>

#include <algorithm>
#include <chrono>

#include <google/protobuf/io/coded_stream.h>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/config/duration.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::io::CodedInputStream;

/// The wire types that occur in requests.
enum : std::uint32_t { kVarint = 0, kBytes = 2 };

/// Returns false if the bytes end before the message does. The number of bytes limits the depth: each level takes at
/// least two.
bool append_fields(CodedInputStream& in, const Descriptor& type, std::string& out) {
  while (const std::uint32_t tag = in.ReadTag()) {
    const FieldDescriptor* field = type.FindFieldByNumber(static_cast<int>(tag >> 3));
    if (!field) return false;  // a newer client sent this field; the rest is not read
    if (!out.empty() && out.back() != '<') out += ' ';
    out += field->name();
    if ((tag & 7) == kVarint) {
      std::uint64_t value = 0;
      if (!in.ReadVarint64(&value)) return false;
      out += ":" + std::to_string(static_cast<std::int64_t>(value));
      continue;
    }
    std::uint32_t size = 0;
    if ((tag & 7) != kBytes || !in.ReadVarint32(&size)) return false;
    if (field->type() == FieldDescriptor::TYPE_MESSAGE) {
      out += ":<";
      const auto limit = in.PushLimit(static_cast<int>(std::min<std::uint32_t>(size, 1u << 30)));
      if (!append_fields(in, *field->message_type(), out)) return false;
      const bool whole = in.BytesUntilLimit() == 0;
      in.PopLimit(limit);
      if (!whole) return false;
      out += '>';
      continue;
    }
    if (field->name() == "value") {
      out += "_size:" + std::to_string(size);
    } else {
      const void* bytes = nullptr;
      int left = 0;
      in.GetDirectBufferPointer(&bytes, &left);
      const auto there = std::min<std::size_t>(size, static_cast<std::size_t>(std::max(left, 0)));
      out += ":\"" + base::printable({static_cast<const char*>(bytes), there}) + '"';
    }
    if (!in.Skip(static_cast<int>(std::min<std::uint32_t>(size, 1u << 30)))) return false;
  }
  return true;
}

/// The type of the request, if it is one of the four whose content is shown. Others may contain passwords.
const Descriptor* shown_type(std::string_view path) {
  if (path == "/etcdserverpb.KV/Range") return etcdserverpb::RangeRequest::descriptor();
  if (path == "/etcdserverpb.KV/Put") return etcdserverpb::PutRequest::descriptor();
  if (path == "/etcdserverpb.KV/DeleteRange") return etcdserverpb::DeleteRangeRequest::descriptor();
  if (path == "/etcdserverpb.KV/Txn") return etcdserverpb::TxnRequest::descriptor();
  return nullptr;
}

}  // namespace

std::string request_text(const Descriptor& type, std::string_view head, std::size_t whole_bytes) {
  std::string out;
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(head.data()), static_cast<int>(head.size()));
  const bool whole = append_fields(in, type, out);
  return whole && head.size() == whole_bytes ? out : out + "…";
}

void log_request(const net::SlowCall& call, const base::Clock& clock, base::Logger& logger) {
  const std::int64_t begun = clock.wall_milliseconds() - std::chrono::duration_cast<std::chrono::milliseconds>(call.elapsed).count();
  const Descriptor* type = shown_type(call.method.path);
  const bool txn = call.method.name == "Txn";
  const std::int64_t operations = txn ? call.item_count : std::int64_t{call.method.name == "Put"};
  const std::int64_t keys = txn ? 0 : call.item_count;
  const auto write = [&](base::LogLevel level) {
    logger.write(level, {}, "request stats",
                 {{"start time", base::rfc3339(begun)},
                  {"time spent", config::go_duration(call.elapsed)},
                  {"remote", call.peer},
                  {"response type", call.method.path},
                  {"request count", type ? operations : -1},
                  {"request size", type ? static_cast<std::int64_t>(call.request_bytes) : -1},
                  {"response count", type ? keys : -1},
                  {"response size", type ? static_cast<std::int64_t>(call.response_bytes) : -1},
                  {"request content", type ? request_text(*type, call.request_head, call.request_bytes) : std::string()}},
                 std::source_location::current());
  };
  write(logger.enabled(base::LogLevel::kDebug) ? base::LogLevel::kDebug : base::LogLevel::kWarn);
}

}  // namespace etcdpp::server
