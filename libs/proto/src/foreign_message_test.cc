#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include <etcdpp/base/random.h>
#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/proto/wire.h>

#include <etcdserverpb/raft_internal.pb.h>
#include <etcdserverpb/rpc.pb.h>

#include <support/deep_requests.h>

using namespace etcdpp;
using proto::ForeignMessage;
using proto::MessageShape;
using test::nested_groups;
using test::nested_txns;

namespace {

using etcdserverpb::TxnRequest;

template <typename Message>
std::string read(std::string_view bytes) {
  Message message;
  return ForeignMessage(MessageShape::of<Message>(), bytes).parse_into(message) ? message.ShortDebugString() : "refused";
}

}  // namespace

TEST_CASE("foreign message: unknown groups as deep as Go reads them, anywhere") {
  const std::string put = "\x0a\x01k\x12\x01v";
  for (const std::size_t depth : {1u, 64u, 2'048u, 9'000u, 10'001u}) {
    CHECK(read<etcdserverpb::PutRequest>(put + nested_groups(depth)) == "key: \"k\" value: \"v\"");
    CHECK(read<etcdserverpb::PutRequest>(nested_groups(depth) + put) == "key: \"k\" value: \"v\"");
  }
  CHECK(read<etcdserverpb::PutRequest>(put + nested_groups(10'002)) == "refused");
  CHECK(read<etcdserverpb::PutRequest>(put + "\xfb\x01") == "refused");

  // Within an operation of a transaction; the lengths around it change with what is left out.
  std::string inner;
  proto::append_varint(put.size() + nested_groups(5'000).size(), inner);
  inner = "\x12" + inner + put + nested_groups(5'000);
  std::string txn("\x12");
  proto::append_varint(inner.size(), txn);
  CHECK(read<TxnRequest>(txn + inner) == "success { request_put { key: \"k\" value: \"v\" } }");
}

TEST_CASE("foreign message: nested messages are counted, up to Go's limit") {
  const auto depth = [](std::string_view bytes) { return ForeignMessage(MessageShape::of<TxnRequest>(), bytes).depth(); };
  CHECK(depth("") == 1);
  for (const std::size_t txns : {1u, 2u, 50u, 512u, 4'999u}) {
    const std::string bytes = nested_txns(txns);
    CHECK(depth(bytes) == 2 * txns + 1);
  }
  CHECK(depth(nested_txns(5'000)) == 0);
  TxnRequest txn;
  CHECK(ForeignMessage(MessageShape::of<TxnRequest>(), nested_txns(512)).parse_into(txn));
}

TEST_CASE("foreign message: what only Go accepts, and what only the generated parser accepts") {
  using etcdserverpb::PutRequest;
  // Tags and lengths in more bytes than they need.
  const std::string long_tag("\x8a\x80\x80\x80\x80\x80\x00\x01k", 9), long_length("\x0a\x81\x80\x80\x80\x80\x80\x00k", 9);
  CHECK(read<PutRequest>(long_tag) == "key: \"k\"");
  CHECK(read<PutRequest>(long_length) == "key: \"k\"");
  CHECK_FALSE(PutRequest().ParseFromString(long_tag));
  // A number of more than 64 bits; an etcd that finds it in its log ends.
  const std::string overflow = "\x0a\x01k\x18\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02";
  CHECK(read<PutRequest>(overflow) == "refused");
  CHECK(PutRequest().ParseFromString(overflow));
}

TEST_CASE("foreign message: any bytes are refused, or read as the generated parser reads them") {
  base::Random random(5);
  TxnRequest seed;
  seed.add_compare()->set_key("a");
  seed.add_success()->mutable_request_put()->set_key("b");
  auto& nested = *seed.add_failure()->mutable_request_txn();
  nested.add_success()->mutable_request_range()->set_limit(7);
  nested.add_success()->mutable_request_delete_range()->set_key("c");
  const std::string whole = seed.SerializeAsString() + nested_groups(3);
  int both = 0;
  for (int i = 0; i < 100'000; ++i) {
    std::string bytes = whole;
    for (int k = 0; k < 2; ++k) bytes[random.below(bytes.size())] = static_cast<char>(random.next());
    if (random.below(4) == 0) bytes.resize(random.below(bytes.size() + 1));
    TxnRequest ours, theirs;
    const bool read_by_us = ForeignMessage(MessageShape::of<TxnRequest>(), bytes).parse_into(ours);
    if (!theirs.ParseFromString(bytes) || !read_by_us) continue;
    ++both;
    theirs.DiscardUnknownFields();
    ours.DiscardUnknownFields();
    REQUIRE(ours.SerializeAsString() == theirs.SerializeAsString());
  }
  CHECK(both > 1'000);
}
