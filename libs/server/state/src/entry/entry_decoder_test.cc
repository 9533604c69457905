#include <doctest/doctest.h>

#include <string>

#include <etcdpp/proto/foreign_message.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/state/entry/entry_decoder.h>
#include <etcdpp/state/entry/legacy_request.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/errc.h>

#include <support/deep_requests.h>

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

TEST_CASE("legacy request: announcements are told from other requests of etcd's second API") {
  const auto request = [](std::string_view method, std::string_view path) {
    std::string bytes("\x08\x05\x12");
    proto::append_varint(method.size(), bytes);
    bytes.append(method).append("\x1a");
    proto::append_varint(path.size(), bytes);
    return bytes.append(path).append("\x22\x02{}\x28\x00", 6);
  };
  const auto announces = [](const std::string& bytes) {
    const auto legacy = server::read_legacy_request(bytes);
    return legacy && legacy->is_announcement();
  };
  CHECK(announces(request("PUT", "/0/members/8e9e05c52164694d/attributes")));
  CHECK(announces(request("PUT", "/0/version")));
  CHECK_FALSE(announces(request("PUT", "/0/members/8e9e05c52164694d/version")));
  CHECK_FALSE(announces(request("PUT", "/1/attributes")));
  CHECK_FALSE(announces(request("DELETE", "/0/version")));
  CHECK_FALSE(announces(request("PUT", "/1/key")));
  CHECK_FALSE(announces("\x08"));
  CHECK_FALSE(announces("\x0a\x01x"));
}
