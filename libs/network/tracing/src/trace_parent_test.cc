#include "trace_parent.h"

#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/bytes.h>

namespace etcdpp::tracing {
namespace {

TEST_CASE("traceparent: the ids and the decision of the client are read") {
  const std::string ids = "-00112233445566778899aabbccddeeff-0123456789abcdef-";
  const TraceParent parent = parse_trace_parent("00" + ids + "01").value_or(TraceParent{});
  CHECK(base::hex(base::BytesView(parent.trace.data(), parent.trace.size())) == "00112233445566778899aabbccddeeff");
  CHECK(base::hex(base::BytesView(parent.span.data(), parent.span.size())) == "0123456789abcdef");
  CHECK(parent.sampled);
  CHECK_FALSE(parse_trace_parent("00" + ids + "00").value_or(parent).sampled);
  CHECK(parse_trace_parent("01" + ids + "01-more"));
}

TEST_CASE("traceparent: anything else is no parent") {
  const std::string good = "00-00112233445566778899aabbccddeeff-0123456789abcdef-01";
  for (std::size_t i = 0; i < good.size(); ++i) {
    CHECK_FALSE(parse_trace_parent(good.substr(0, i)));
    CHECK_FALSE(parse_trace_parent(std::string(good).replace(i, 1, "A")));
  }
  CHECK_FALSE(parse_trace_parent(good + "-more"));
  CHECK_FALSE(parse_trace_parent("ff" + good.substr(2)));
  CHECK_FALSE(parse_trace_parent(std::string(good).replace(3, 32, 32, '0')));
  CHECK_FALSE(parse_trace_parent(std::string(good).replace(36, 16, 16, '0')));
}

}  // namespace
}  // namespace etcdpp::tracing
