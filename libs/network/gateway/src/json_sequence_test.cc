#include "json_sequence.h"

#include <doctest/doctest.h>

using namespace etcdpp::gateway;

namespace {

/// The values of a body, joined with '|', and the error at the end.
std::string read(std::string_view body) {
  JsonSequence values(body);
  std::string out;
  while (true) {
    const auto value = values.next();
    if (!value) return out + "! " + value.error();
    if (!*value) return out;
    out.append(**value).append("|");
  }
}

}  // namespace

TEST_CASE("json sequence: values follow each other, with or without white space") {
  CHECK(read("") == "");
  CHECK(read(" \t\r\n") == "");
  CHECK(read(R"({"a": [1, {}]} {"b":null}7 "x"true)") == R"({"a": [1, {}]}|{"b":null}|7|"x"|true|)");
  CHECK(read("[]{}") == "[]|{}|");
}

TEST_CASE("json sequence: errors have the texts of Go") {
  CHECK(read("{k}") == "! invalid character 'k' looking for beginning of object key string");
  CHECK(read("{'a'") == "! invalid character '\\'' looking for beginning of object key string");
  CHECK(read("{\"a\" 1}") == "! invalid character '1' after object key");
  CHECK(read("{\"a\":1 \"b\"}") == "! invalid character '\"' after object key:value pair");
  CHECK(read("[1 2]") == "! invalid character '2' after array element");
  CHECK(read("[1,]") == "! invalid character ']' looking for beginning of value");
  CHECK(read("\xff") == "! invalid character 'ÿ' looking for beginning of value");
  CHECK(read("\x01") == "! invalid character '\\x01' looking for beginning of value");
  CHECK(read("\xa0") == "! invalid character '\\u00a0' looking for beginning of value");
  CHECK(read("\"\t\"") == "! invalid character '\\t' in string literal");
  CHECK(read("\"\\x\"") == "! invalid character 'x' in string escape code");
  CHECK(read("\"\\u12g4\"") == "! invalid character 'g' in \\u hexadecimal character escape");
  CHECK(read("-x") == "! invalid character 'x' in numeric literal");
  CHECK(read("1.x") == "! invalid character 'x' after decimal point in numeric literal");
  CHECK(read("1ex") == "! invalid character 'x' in exponent of numeric literal");
  CHECK(read("tru}") == "! invalid character '}' in literal true (expecting 'e')");
}

TEST_CASE("json sequence: every beginning of a value ends unexpectedly") {
  const std::string whole = R"({"a":[-1.5e+3,true,{"b":null}],"\u00e9":"x"})";
  REQUIRE(read(whole) == whole + "|");
  for (std::size_t size = 1; size < whole.size(); ++size) CHECK_MESSAGE(read(whole.substr(0, size)) == "! unexpected EOF", whole.substr(0, size));
}

TEST_CASE("json sequence: the depth has a limit") {
  const auto nested = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  CHECK(read(nested(JsonSequence::kMaxDepth)) == nested(JsonSequence::kMaxDepth) + "|");
  CHECK(read(nested(JsonSequence::kMaxDepth + 1)) == "! invalid character '[' exceeded max depth");
}
