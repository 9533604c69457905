#include "json_decoder.h"

#include <doctest/doctest.h>

#include <etcdserverpb/rpc.pb.h>

#include "json_tokens.h"

using namespace etcdpp::gateway;

namespace {

/// Decodes a value, and prints the message as protobuf does, or the error.
template <typename Message>
std::string decode(std::string_view json) {
  const auto bytes = decode_json(*Message::descriptor(), json);
  if (!bytes) return "! " + bytes.error();
  Message message;
  if (!message.ParseFromString(*bytes)) return "! malformed";
  // The bytes are also those that protobuf writes, if the fields have their order.
  CHECK(message.ByteSizeLong() == bytes->size());
  return message.ShortDebugString();
}

std::string range(std::string_view json) { return decode<etcdserverpb::RangeRequest>(json); }
std::string txn(std::string_view json) { return decode<etcdserverpb::TxnRequest>(json); }

}  // namespace

TEST_CASE("json decoder: names are those of the schema or in camel case, and unknown ones are ignored") {
  CHECK(range(R"({"range_end":"Zm9v"})") == R"(range_end: "foo")");
  CHECK(range(R"({"rangeEnd":"Zm9v","RangeEnd":5,"range-end":{"a":[1,{}]}})") == R"(range_end: "foo")");
  CHECK(range(R"({"\u006bey":"Zm9v"})") == R"(key: "foo")");
  CHECK(range(R"({"range_end":"","rangeEnd":""})") == "! proto: (line 1:17): duplicate field \"rangeEnd\"");
}

TEST_CASE("json decoder: numbers may be in quotes, and have exponents") {
  for (const char* five : {"5", "\"5\"", "5.0", "50e-1", "0.5e1", "\"5e0\"", "5E+00", "\"5,\""}) {
    CHECK_MESSAGE(range(std::string("{\"limit\":") + five + "}") == "limit: 5", five);
  }
  for (const char* wrong : {"5.5", "\" 5\"", "\"5 \"", "\"\"", "\"5x\"", "1e400", "9223372036854775808", "true", "5e-1", "\"+5\"", "\"05\""}) {
    CHECK_MESSAGE(range(std::string("{\"limit\":") + wrong + "}") == "! proto: (line 1:10): invalid value for int64 field limit: " + std::string(wrong), wrong);
  }
  CHECK(range(R"({"limit":-9223372036854775808})") == "limit: -9223372036854775808");
  CHECK(range(R"({"limit":null,"revision":0})") == "");
}

TEST_CASE("json decoder: an enumerator has a name or a number") {
  CHECK(range(R"({"sort_order":"DESCEND"})") == "sort_order: DESCEND");
  CHECK(range(R"({"sort_order":2})") == "sort_order: DESCEND");
  CHECK(range(R"({"sort_order":"SIDEWAYS"})") == "");
  CHECK(range(R"({"sort_order":1.5})") == "! proto: (line 1:15): invalid value for enum field sortOrder: 1.5");
  CHECK(decode<etcdserverpb::WatchCreateRequest>(R"({"filters":["NODELETE",0,"OTHER"]})").starts_with("filters: NODELETE filters: NOPUT"));
}

TEST_CASE("json decoder: a oneof can be set once") {
  CHECK(txn(R"({"success":[{"request_put":null,"requestRange":{"key":"YQ=="}}]})") == R"(success { request_range { key: "a" } })");
  CHECK(txn(R"({"success":[{"request_put":{},"request_range":{}}]})") ==
        "! proto: (line 1:31): error parsing \"request_range\", oneof etcdserverpb.RequestOp.request is already set");
  // A zero in a oneof is a value.
  CHECK(txn(R"({"compare":[{"version":0}]})") == "compare { version: 0 }");
}

TEST_CASE("json decoder: a value of another kind is unexpected") {
  CHECK(range("null") == "! proto: syntax error (line 1:1): unexpected token null");
  CHECK(txn("{\n\"é\":1, \"success\":{}}") == "! proto: syntax error (line 2:18): unexpected token {");
  CHECK(txn(R"({"success":[null]})") == "! proto: syntax error (line 1:13): unexpected token null");
}

TEST_CASE("json decoder: strings must be Unicode, also in fields that are ignored") {
  CHECK(range("{\"x\":\"\xff\"}") == "! proto: syntax error (line 1:6): invalid UTF-8 in string");
  CHECK(range(R"({"x":"\ude00\ud83d"})") == "! proto: syntax error (line 1:6): invalid escape code \"\\\\ud83d\" in string");
  CHECK(range(R"({"x":"\ud83d"})") == "! proto: unexpected EOF");
  CHECK(decode<etcdserverpb::AuthUserGetRequest>(R"({"name":"\ud83d\ude00\n"})") == "name: \"\\360\\237\\230\\200\\n\"");
}

TEST_CASE("json decoder: nested messages take linear time") {
  constexpr int kDepth = 3'000;
  std::string json = "{}";
  for (int i = 0; i < kDepth; ++i) json = R"({"success":[{"request_txn":)" + json + "}]}";
  const auto bytes = decode_json(*etcdserverpb::TxnRequest::descriptor(), json);
  REQUIRE(bytes);
  // Each level has two lengths of at most three bytes, and two tags.
  CHECK(bytes->size() < kDepth * 8);
  CHECK(bytes->size() > kDepth * 6);
}
