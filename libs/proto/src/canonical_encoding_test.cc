#include <etcdpp/proto/canonical_encoding.h>

#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/proto/foreign_message.h>

#include <etcdserverpb/rpc.pb.h>

#include <support/deep_requests.h>

namespace etcdpp::proto {
namespace {

using namespace std::string_literals;

template <typename Message>
std::string canonical(const std::string& bytes) {
  base::Bytes storage;
  return std::string(canonical_encoding(*Message::descriptor(), bytes, storage).value_or("refused"));
}

TEST_CASE("canonical encoding: defaults, unknown fields and padding are dropped") {
  const std::string key = "\x0a\x01k";
  for (const std::string& bytes :
       {key + "\x12\x00"s, key + "\x18\x00"s, key + "\x12\x01z\x12\x00"s, "\x0a\x01z" + key, key + "\x78\x01",
        key + "\x10\x01", key + test::nested_groups(9'000), "\x8a\x00\x01k"s, "\x0a\x81\x00k"s})
    CHECK(canonical<etcdserverpb::DeleteRangeRequest>(bytes) == key);
  CHECK(canonical<etcdserverpb::DeleteRangeRequest>("\x18\x02" + key) == key + "\x18\x01");
  CHECK(canonical<etcdserverpb::AlarmRequest>("\x08\x81\x80\x80\x80\x10") == "\x08\x01");
  CHECK(canonical<etcdserverpb::DeleteRangeRequest>("\x0a\x02k") == "refused");
}

TEST_CASE("canonical encoding: submessages are merged, and empty ones and oneof members stay") {
  CHECK(canonical<etcdserverpb::Compare>("\x20\x05\x28\x00"s) == "\x28\x00"s);
  CHECK(canonical<etcdserverpb::AuthUserAddRequest>("\x1a\x02\x08\x00"s) == "\x1a\x00"s);
  CHECK(canonical<etcdserverpb::RequestOp>("\x12\x03\x0a\x01k\x12\x03\x12\x01v") == "\x12\x06\x0a\x01k\x12\x01v");
  etcdserverpb::TxnRequest deep;
  REQUIRE(ForeignMessage(MessageShape::of<etcdserverpb::TxnRequest>(), test::nested_txns(512)).parse_into(deep));
  for (const std::string& bytes : {test::nested_txns(512), deep.SerializeAsString()})
    CHECK((canonical<etcdserverpb::TxnRequest>(bytes) == deep.SerializeAsString()));
}

TEST_CASE("canonical encoding: it equals that of the generated code, and only other bytes are copied") {
  etcdserverpb::TxnRequest seed;
  auto& compare = *seed.add_compare();
  compare.set_target(etcdserverpb::Compare::MOD);
  compare.set_mod_revision(0);
  compare.set_range_end("z");
  seed.add_success()->mutable_request_put()->set_lease(-1);
  auto& nested = *seed.add_failure()->mutable_request_txn();
  nested.add_success()->mutable_request_range()->set_limit(1LL << 40);
  nested.add_success()->mutable_request_delete_range()->set_prev_kv(true);
  base::Random random(1);
  int copied = 0;
  int unchanged = 0;
  for (int i = 0; i < 100'000; ++i) {
    std::string bytes = seed.SerializeAsString();
    for (int k = 0; k <= i % 3; ++k) bytes[random.below(bytes.size())] = static_cast<char>(random.next());
    base::Bytes storage;
    const auto result = canonical_encoding(*etcdserverpb::TxnRequest::descriptor(), bytes, storage);
    etcdserverpb::TxnRequest parsed;
    REQUIRE(result.has_value() ==
            ForeignMessage(MessageShape::of<etcdserverpb::TxnRequest>(), bytes).parse_into(parsed));
    if (!result) continue;
    parsed.DiscardUnknownFields();
    REQUIRE(*result == parsed.SerializeAsString());
    REQUIRE((result->data() == bytes.data()) == (*result == bytes));
    ++(*result == bytes ? unchanged : copied);
  }
  CHECK(copied > 1'000);
  CHECK(unchanged > 1'000);
}

}  // namespace
}  // namespace etcdpp::proto
