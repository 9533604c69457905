#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <etcdpp/net/status.h>

#include "trace_parent.h"

namespace etcdpp::tracing {

/// These pure functions write the few messages of OTLP that a server needs. The numbers of the fields are those of
/// opentelemetry/proto/trace/v1/trace.proto, and the attributes those of OpenTelemetry's conventions for gRPC.

inline constexpr std::string_view kExportMethod = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

/// A call that has ended.
struct Span {
  TraceId trace{};
  SpanId id{};
  std::optional<SpanId> parent{};
  std::string_view trace_state{};
  std::string_view method{};  ///< "etcdserverpb.KV/Put"
  std::string_view client{};  ///< "127.0.0.1:51234"
  std::uint64_t start_unix_nanoseconds = 0;
  std::uint64_t end_unix_nanoseconds = 0;
  net::StatusCode code = net::StatusCode::kOk;
  std::string_view message{};
};

/// A Span of OTLP. Texts that come from the client are cut, so the result has less than 2 KB.
std::string encode_span(const Span& span);
/// A Resource. An empty `instance_id` is left out.
std::string encode_resource(std::string_view service_name, std::string_view instance_id);
/// An ExportTraceServiceRequest, from the results of the two functions above.
std::string encode_export(std::string_view resource, std::span<const std::string> spans);

}  // namespace etcdpp::tracing
