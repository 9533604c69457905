#include <doctest/doctest.h>

#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/state/entry/request_codec.h>

using namespace etcdpp;
using server::RequestField;

TEST_CASE("request codec: the client's bytes and the header, as etcd's marshaller orders them") {
  etcdserverpb::PutRequest put;
  put.set_key("a");
  put.set_value("b");
  const auto bytes = server::encode_request(RequestField::kPut, put.SerializeAsString(), {0x1234, "root", 7});
  etcdserverpb::InternalRaftRequest expected;
  *expected.mutable_put() = put;
  expected.mutable_header()->set_id(0x1234);
  expected.mutable_header()->set_username("root");
  expected.mutable_header()->set_auth_revision(7);
  CHECK(bytes.view() == expected.SerializeAsString());

  membershippb::ClusterVersionSetRequest version;
  version.set_ver("3.7.0");
  const auto after = server::encode_request(RequestField::kClusterVersionSet, version.SerializeAsString(), {9});
  etcdserverpb::InternalRaftRequest other;
  other.mutable_header()->set_id(9);
  *other.mutable_cluster_version_set() = version;
  CHECK(after.view() == other.SerializeAsString());
}

TEST_CASE("request codec: no request may be larger than what a start reads back from the log") {
  CHECK(server::effective_max_request_bytes(1'572'864) == 1'572'864);
  CHECK(server::effective_max_request_bytes(UINT64_MAX) == server::kLargestEntry);
  // The space for the other fields of the entry, and for the type, checksum and length of the record.
  static_assert(server::kLargestEntry + proto::kMaxEntryHeadSize + 64 < wal::kMaxRecordSize);
}
