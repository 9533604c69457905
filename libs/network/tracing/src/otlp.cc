#include "otlp.h"

#include <algorithm>
#include <array>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/utf8.h>
#include <etcdpp/proto/wire.h>

namespace etcdpp::tracing {

namespace {

using proto::WireType;

void add_bytes(std::string& out, unsigned field, std::string_view bytes) {
  out += proto::tag_byte(field, WireType::kBytes);
  proto::append_varint(bytes.size(), out);
  out += bytes;
}

void add_number(std::string& out, unsigned field, std::uint64_t number) {
  out += proto::tag_byte(field, WireType::kVarint);
  proto::append_varint(number, out);
}

void add_time(std::string& out, unsigned field, std::uint64_t nanoseconds) {
  std::array<char, 8> bytes{};
  base::put_le64(bytes.data(), nanoseconds);
  out += proto::tag_byte(field, WireType::kFixed64);
  out.append(bytes.data(), bytes.size());
}

/// A collector refuses the whole batch if one string is not UTF-8.
void add_text(std::string& out, unsigned field, std::string_view text) {
  add_bytes(out, field, base::is_utf8(text) ? std::string(text) : base::printable(text));
}

/// A KeyValue {1 key, 2 AnyValue {1 string}}.
void add_attribute(std::string& out, unsigned field, std::string_view key, std::string_view text) {
  std::string value;
  add_text(value, 1, text);
  std::string pair;
  add_bytes(pair, 1, key);
  add_bytes(pair, 2, value);
  add_bytes(out, field, pair);
}

constexpr std::array<std::string_view, net::kStatusCodes> kCodeNames{
    "OK",        "CANCELLED",      "UNKNOWN",           "INVALID_ARGUMENT",   "DEADLINE_EXCEEDED",
    "NOT_FOUND", "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION",
    "ABORTED",   "OUT_OF_RANGE",   "UNIMPLEMENTED",     "INTERNAL",           "UNAVAILABLE",
    "DATA_LOSS", "UNAUTHENTICATED"};

/// The other codes are faults of the client, and leave the status of a server's span unset.
bool is_fault_of_server(net::StatusCode code) {
  using enum net::StatusCode;
  constexpr std::array kFaults{kUnknown, kDeadlineExceeded, kUnimplemented, kInternal, kUnavailable, kDataLoss};
  return std::ranges::find(kFaults, code) != kFaults.end();
}

}  // namespace

std::string encode_span(const Span& span) {
  constexpr std::size_t kLongestState = 512;
  constexpr std::size_t kLongestMessage = 200;
  constexpr unsigned kKindServer = 2;
  constexpr unsigned kStatusError = 2;
  std::string out;
  add_bytes(out, 1, {span.trace.data(), span.trace.size()});
  add_bytes(out, 2, {span.id.data(), span.id.size()});
  if (span.parent) {
    const std::string_view state = span.trace_state;
    if (!state.empty() && state.size() <= kLongestState && base::is_utf8(state)) add_bytes(out, 3, state);
    add_bytes(out, 4, {span.parent->data(), span.parent->size()});
  }
  add_text(out, 5, span.method);
  add_number(out, 6, kKindServer);
  add_time(out, 7, span.start_unix_nanoseconds);
  add_time(out, 8, span.end_unix_nanoseconds);
  add_attribute(out, 9, "rpc.system.name", "grpc");
  add_attribute(out, 9, "rpc.method", span.method);
  add_attribute(out, 9, "rpc.response.status_code", kCodeNames.at(static_cast<std::size_t>(span.code)));
  std::string_view host = span.client.substr(0, span.client.rfind(':'));
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  add_attribute(out, 9, "client.address", host);
  if (is_fault_of_server(span.code)) {
    std::string status;
    add_text(status, 2, span.message.substr(0, kLongestMessage));
    add_number(status, 3, kStatusError);
    add_bytes(out, 15, status);
  }
  return out;
}

std::string encode_resource(std::string_view service_name, std::string_view instance_id) {
  std::string out;
  add_attribute(out, 1, "service.name", service_name);
  if (!instance_id.empty()) add_attribute(out, 1, "service.instance.id", instance_id);
  return out;
}

std::string encode_export(std::string_view resource, std::span<const std::string> spans) {
  std::string scope;
  add_bytes(scope, 1, "etcdpp");
  std::string scope_spans;
  add_bytes(scope_spans, 1, scope);
  for (const std::string& span : spans) add_bytes(scope_spans, 2, span);
  std::string resource_spans;
  add_bytes(resource_spans, 1, resource);
  add_bytes(resource_spans, 2, scope_spans);
  std::string request;
  add_bytes(request, 1, resource_spans);
  return request;
}

}  // namespace etcdpp::tracing
