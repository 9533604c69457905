#include <etcdpp/base/json_string.h>

#include <doctest/doctest.h>

namespace etcdpp::base {
namespace {

TEST_CASE("json string: the default is what Go's encoding/json writes") {
  CHECK(json_string("a\"\\\b\f\n\r\t\x01<>&\x7f") == "\"a\\\"\\\\\\b\\f\\n\\r\\t\\u0001\\u003c\\u003e\\u0026\x7f\"");
  CHECK(json_string("\xc3\xa9\xff\xe2\x80\xa8\xc2\x85") == "\"\xc3\xa9\\ufffd\\u2028\xc2\x85\"");
  CHECK(json_string(std::string_view("\0", 1)) == "\"\\u0000\"");
}

TEST_CASE("json string: each option changes its characters") {
  const JsonStyle style{.named = "\n", .replacement = "?", .html = false, .del = true, .c1 = true};
  CHECK(json_string("\n\t\xff<\xe2\x80\xa9\x7f\xc2\x85\xc2\xa0", style) ==
        "\"\\n\\u0009?<\xe2\x80\xa9\\u007f\\u0085\xc2\xa0\"");
}

}  // namespace
}  // namespace etcdpp::base
