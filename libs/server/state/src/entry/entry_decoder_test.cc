#include <doctest/doctest.h>

#include <string>

#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/state/apply/applier.h>
#include <etcdpp/state/entry/entry_decoder.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/errc.h>

#include <support/deep_requests.h>
#include <support/v2_entries.h>

using namespace etcdpp;
using etcdserverpb::InternalRaftRequest;
using server::EntryDecoder;
using server::RequestField;

namespace {

std::size_t depth_of(const etcdserverpb::TxnRequest& txn) {
  std::size_t depth = 1;
  for (const auto* t = &txn; t->success(0).has_request_txn(); t = &t->success(0).request_txn()) ++depth;
  return depth;
}

}  // namespace

TEST_CASE("entry decoder: whatever the API takes can be applied, one level deeper in the log") {
  EntryDecoder decoder;
  for (const std::size_t depth : {0u, 1u, 97u, 98u, 99u, 100u, 101u, 2'048u, 9'999u, 10'000u, 10'001u}) {
    const std::string put = "\x0a\x01k" + test::nested_groups(depth);
    etcdserverpb::PutRequest request;
    REQUIRE(proto::ForeignMessage(proto::MessageShape::of<etcdserverpb::PutRequest>(), put).parse_into(request));
    std::string key;
    const auto entry = server::encode_request(RequestField::kPut, put, {.id = 7});
    REQUIRE(decoder.decode(entry.view(), [&](const InternalRaftRequest& r) { key = r.put().key(); }));
    CHECK(key == "k");
  }
  const proto::ForeignMessage deepest(proto::MessageShape::of<etcdserverpb::TxnRequest>(), test::nested_txns(server::kMaxTxnDepth));
  CHECK(deepest.depth() == server::kMaxRequestDepth);
  for (const std::size_t depth : {1u, 49u, 50u, 51u, 512u, 513u, 2'000u, 4'999u}) {
    std::size_t found = 0;
    const auto entry = server::encode_request(RequestField::kTxn, test::nested_txns(depth), {.id = 7});
    REQUIRE(decoder.decode(entry.view(), [&](const InternalRaftRequest& r) { found = depth_of(r.txn()); }));
    CHECK(found == depth);
  }
}

TEST_CASE("entry decoder: what is no request is refused") {
  EntryDecoder decoder;
  for (const std::string& data : {std::string("\x0a"), std::string("\x22\x05k"), test::nested_groups(10'002), std::string("\x22\x01\xff")}) {
    const auto decoded = decoder.decode(data, [](const InternalRaftRequest&) { FAIL("used"); });
    REQUIRE_FALSE(decoded);
    CHECK(decoded.error().code == server::Errc::kMalformedEntry);
  }
}

TEST_CASE("entry decoder: every v3 request that etcd 3.4 to 3.7 propose can be applied") {
  EntryDecoder decoder;
  for (const unsigned field : {3u,    4u,    5u,    6u,    7u,    8u,    9u,    10u,   11u,   1000u, 1011u, 1012u, 1013u, 1100u, 1101u,
                               1102u, 1103u, 1104u, 1105u, 1106u, 1107u, 1200u, 1201u, 1202u, 1203u, 1204u, 1300u, 1301u, 1302u, 9900u}) {
    CAPTURE(field);
    bool known = false;
    REQUIRE(decoder.decode(test::bytes_field(field, "") + test::bytes_field(100, "\x08\x07"), [&](const InternalRaftRequest& r) { known = server::can_apply(r); }));
    CHECK(known);
  }
}
