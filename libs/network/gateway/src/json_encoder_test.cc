#include "json_encoder.h"

#include <doctest/doctest.h>

#include <etcdserverpb/rpc.pb.h>

#include "routes.h"

using namespace etcdpp::gateway;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

namespace {

/// Encodes the bytes in pieces of this size.
std::string encode_bytes(const Descriptor& type, std::string_view bytes, std::size_t piece, Html html = Html::kPlain) {
  JsonEncoder encoder(type, html);
  std::string json;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size())))
    if (!encoder.write(bytes.substr(0, piece), json)) return "malformed";
  return encoder.end(json) ? json : "incomplete";
}

template <typename Message>
std::string encode(const Message& message, Html html = Html::kPlain) {
  const std::string bytes = message.SerializeAsString();
  const std::string whole = encode_bytes(*Message::descriptor(), bytes, bytes.size() + 1, html);
  for (const std::size_t piece : {1, 2, 3, 7}) CHECK(encode_bytes(*Message::descriptor(), bytes, piece, html) == whole);
  return whole;
}

}  // namespace

TEST_CASE("json encoder: an answer looks as etcd writes it") {
  etcdserverpb::RangeResponse range;
  CHECK(encode(range) == "{}");
  range.mutable_header()->set_revision(-5);
  range.set_count(2);
  range.set_more(true);
  auto* first = range.add_kvs();
  first->set_key("foo");
  first->set_value(std::string(3, '\0'));
  first->set_lease(0x7fffffffffffffff);
  range.add_kvs();
  CHECK(encode(range) == R"({"header":{"revision":"-5"},"kvs":[{"key":"Zm9v","value":"AAAA","lease":"9223372036854775807"},{}],"more":true,"count":"2"})");
}

TEST_CASE("json encoder: names of enumerators, texts, lists and empty messages") {
  etcdserverpb::AlarmResponse alarms;
  alarms.add_alarms()->set_alarm(etcdserverpb::NOSPACE);
  alarms.add_alarms()->set_alarm(static_cast<etcdserverpb::AlarmType>(77));
  CHECK(encode(alarms) == R"({"alarms":[{"alarm":"NOSPACE"},{"alarm":77}]})");
  etcdserverpb::AuthUserListResponse users;
  users.add_users("<\xe2\x80\xa8\x01\"\\/>");
  users.add_users("");
  CHECK(encode(users) == "{\"users\":[\"<\xe2\x80\xa8\\u0001\\\"\\\\/>\",\"\"]}");
  CHECK(encode(users, Html::kEscaped) == R"({"users":["\u003c\u2028\u0001\"\\/\u003e",""]})");
  etcdserverpb::TxnResponse txn;
  txn.add_responses()->mutable_response_txn()->mutable_header();
  CHECK(encode(txn) == R"({"responses":[{"response_txn":{"header":{}}}]})");
  etcdserverpb::WatchCreateRequest packed;
  packed.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  packed.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  packed.set_fragment(true);
  CHECK(encode(packed) == R"({"filters":["NODELETE","NOPUT"],"fragment":true})");
}

TEST_CASE("json encoder: unknown fields are left out, and malformed bytes are refused") {
  const Descriptor& type = *etcdserverpb::RangeResponse::descriptor();
  CHECK(encode_bytes(type, std::string("\xa8\x06\x01\xaa\x06\x03xyz\xad\x06" "1234\xa9\x06" "12345678\x18\x01", 27), 1) == R"({"more":true})");
  CHECK(encode_bytes(type, std::string("\x12\x00\x18\x01\x12\x00", 6), 6) == "malformed");  // a list in two parts
  CHECK(encode_bytes(type, std::string("\x20\x05\x20\x00", 4), 4) == "malformed");  // a number with two values
  CHECK(encode_bytes(type, "\x0a\x05\x18", 3) == "incomplete");
  CHECK(encode_bytes(type, std::string("\x0a\x01\x18\x01", 4), 4) == "malformed");  // the number is outside of its message
  CHECK(encode_bytes(type, "\x18", 1) == "incomplete");
  CHECK(encode_bytes(type, "\x0b", 1) == "malformed");
  CHECK(encode_bytes(type, std::string(11, '\xff'), 11) == "malformed");
}

TEST_CASE("json encoder: it knows the types of all fields of etcd's answers") {
  std::vector<const Descriptor*> types;
  for (const Route& route : routes()) {
    std::string name(route.method.substr(1));
    std::ranges::replace(name, '/', '.');
    // Only rpc.proto is certainly linked here.
    if (const auto* method = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name)) types.push_back(method->output_type());
  }
  REQUIRE(types.size() > 40);
  for (std::size_t i = 0; i < types.size(); ++i) {
    CHECK(types[i]->field_count() <= 64);
    for (int k = 0; k < types[i]->field_count(); ++k) {
      const FieldDescriptor& field = *types[i]->field(k);
      INFO(field.full_name());
      CHECK_FALSE(field.is_map());
      CHECK(field.type() != FieldDescriptor::TYPE_DOUBLE);
      CHECK(field.type() != FieldDescriptor::TYPE_FLOAT);
      CHECK(field.type() != FieldDescriptor::TYPE_GROUP);
      // In the order of the schema, as etcd writes them.
      if (k > 0) CHECK(field.number() > types[i]->field(k - 1)->number());
      if (field.message_type() != nullptr && std::ranges::find(types, field.message_type()) == types.end()) types.push_back(field.message_type());
    }
  }
}
