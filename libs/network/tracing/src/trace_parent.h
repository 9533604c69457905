#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace etcdpp::tracing {

using TraceId = std::array<char, 16>;
using SpanId = std::array<char, 8>;

/// The span of a client, in which it makes its call.
struct TraceParent {
  TraceId trace{};
  SpanId span{};
  bool sampled = false;
};

/// Reads the header `traceparent` of the W3C's Trace Context: "00-<32 digits>-<16 digits>-01". The result is empty if
/// the header is invalid; the call then begins a trace of its own.
std::optional<TraceParent> parse_trace_parent(std::string_view header);

}  // namespace etcdpp::tracing
