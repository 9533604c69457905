// Applies each kind of request to a small store, and checks the answer and the rows.
#include <etcdpp/state/apply/apply_testing.h>

#include <algorithm>

using namespace etcdpp;
using server::Applied;

namespace {

using etcdserverpb::InternalRaftRequest;

struct Machine : server::ApplyFixture {
  server::ApplyState applied_to = state();
  server::Applier applier{applied_to};
  std::vector<std::string> before = rows();

  Applied apply_request(std::string_view text, bool answered = true) {
    InternalRaftRequest request;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(std::string(text), &request));
    Applied applied = applier.apply(request, ++index, answered);
    backend->buffer().set_applied(index, 1);
    return applied;
  }
  /// The answer as text, or the error.
  std::string apply(std::string_view text) {
    const Applied applied = apply_request(text);
    if (!applied.response) return applied.response.error().code.message();
    return *applied.response ? dynamic_cast<const google::protobuf::Message&>(**applied.response).ShortDebugString() : "nothing";
  }
  /// The rows that were added, or removed (with a minus), since the last call.
  std::vector<std::string> changes() {
    const std::vector<std::string> now = rows();
    std::vector<std::string> changed;
    for (const std::string& row : before)
      if (std::ranges::find(now, row) == now.end()) changed.push_back("-" + row);
    for (const std::string& row : now)
      if (std::ranges::find(before, row) == before.end()) changed.push_back(row);
    before = now;
    return changed;
  }
};

using Rows = std::vector<std::string>;

}  // namespace

TEST_CASE("apply: put") {
  Machine m;
  CHECK(m.apply("put { key: 'a' value: '1' }") == "header { revision: 2 }");
  CHECK(m.changes() == Rows{R"(2.0 key: "a" create_revision: 2 mod_revision: 2 version: 1 value: "1")"});
  CHECK(m.apply("put { key: 'a' value: '2' prev_kv: true }") ==
        R"(header { revision: 3 } prev_kv { key: "a" create_revision: 2 mod_revision: 2 version: 1 value: "1" })");
  CHECK(m.changes() == Rows{R"(3.0 key: "a" create_revision: 2 mod_revision: 3 version: 2 value: "2")"});
  CHECK(m.apply("put { key: 'a' ignore_value: true }") == "header { revision: 4 }");
  CHECK(m.changes() == Rows{R"(4.0 key: "a" create_revision: 2 mod_revision: 4 version: 3 value: "2")"});
  CHECK(m.apply("put { key: 'b' ignore_value: true }") == "etcdserver: key not found");
  CHECK(m.apply("put { key: 'b' lease: 5 }") == "requested lease not found");
  CHECK(m.changes() == Rows{});
}

TEST_CASE("apply: delete_range and range") {
  Machine m;
  for (const char* key : {"a", "b", "c"}) m.apply(std::string("put { key: '") + key + "' }");
  m.changes();
  CHECK(m.apply("range { key: 'a' range_end: 'c' keys_only: true limit: 1 }") ==
        R"(header { revision: 4 } kvs { key: "a" create_revision: 2 mod_revision: 2 version: 1 } more: true count: 2)");
  CHECK(m.apply("delete_range { key: 'x' }") == "header { revision: 4 }");
  CHECK(m.changes() == Rows{});
  CHECK(m.apply("delete_range { key: 'a' range_end: 'c' prev_kv: true }") ==
        R"(header { revision: 5 } deleted: 2 prev_kvs { key: "a" create_revision: 2 mod_revision: 2 version: 1 } )"
        R"(prev_kvs { key: "b" create_revision: 3 mod_revision: 3 version: 1 })");
  CHECK(m.changes() == Rows{R"(5.0t key: "a")", R"(5.1t key: "b")"});
}

TEST_CASE("apply: txn") {
  Machine m;
  m.apply("put { key: 'a' value: '1' }");
  m.changes();
  CHECK(m.apply("txn { compare { key: 'a' target: VALUE value: '1' }"
                "  success { request_put { key: 'b' } }"
                "  success { request_txn { compare { key: 'b' target: VERSION version: 0 } success { request_delete_range { key: 'a' } } } }"
                "  success { request_range { key: 'b' count_only: true } } }") ==
        "header { revision: 3 } succeeded: true responses { response_put { header { revision: 3 } } } "
        "responses { response_txn { header { } succeeded: true responses { response_delete_range { header { revision: 3 } deleted: 1 } } } } "
        "responses { response_range { header { revision: 3 } count: 1 } }");
  CHECK(m.changes() == Rows{R"(3.0 key: "b" create_revision: 3 mod_revision: 3 version: 1)", R"(3.1t key: "a")"});

  // If one operation is not possible, none of the others has an effect.
  CHECK(m.apply("txn { success { request_put { key: 'c' } } success { request_put { key: 'd' lease: 9 } } }") == "requested lease not found");
  CHECK(m.apply("txn { success { request_put { key: 'c' } } success { request_range { key: 'a' revision: 99 } } }") ==
        "mvcc: required revision is a future revision");
  CHECK(m.apply("txn { compare { key: 'b' target: MOD mod_revision: 1 } success { request_put { key: 'c' } } }") == "header { revision: 3 }");
  CHECK(m.changes() == Rows{});

  // If nobody waits for the answer, the changes are made, but no answer is built.
  const Applied unanswered = m.apply_request("txn { success { request_put { key: 'c' } } success { request_range { key: 'b' } } }", false);
  REQUIRE(unanswered.response);
  CHECK(dynamic_cast<const etcdserverpb::TxnResponse&>(**unanswered.response).responses_size() == 0);
  CHECK(m.changes().size() == 1);
  const Applied put = m.apply_request("put { key: 'c' }", false);
  REQUIRE(put.response);
  CHECK(put.response->get() == nullptr);
  CHECK(m.changes().size() == 1);
}

TEST_CASE("apply: compaction") {
  Machine m;
  for (int i = 0; i < 3; ++i) m.apply("put { key: 'a' }");
  CHECK(m.apply("compaction { revision: 5 }") == "mvcc: required revision is a future revision");
  CHECK(m.apply("compaction { revision: 9223372036854775807 }") == "mvcc: required revision is a future revision");
  CHECK(m.apply("compaction { revision: -9223372036854775808 }") == "mvcc: required revision has been compacted");
  const Applied applied = m.apply_request("compaction { revision: 3 physical: true }");
  CHECK(applied.response);
  CHECK(applied.wait_for_compaction);
  CHECK(m.apply("compaction { revision: 3 }") == "mvcc: required revision has been compacted");
  CHECK(m.apply("range { key: 'a' revision: 2 }") == "mvcc: required revision has been compacted");
}

TEST_CASE("apply: leases") {
  Machine m;
  CHECK(m.apply("lease_grant { ID: 7 TTL: 100 }") == "header { revision: 1 } ID: 7 TTL: 100");
  CHECK(m.changes().size() == 1);
  CHECK(m.apply("lease_grant { ID: 7 TTL: 100 }") == "lease already exists");
  CHECK(m.apply("lease_grant { ID: 8 TTL: 9223372036854775807 }") == "too large lease TTL");
  CHECK(m.apply("lease_grant { ID: -9223372036854775808 TTL: -9223372036854775808 }") ==
        "header { revision: 1 } ID: -9223372036854775808 TTL: 2");
  m.apply("put { key: 'b' lease: 7 }");
  m.apply("put { key: 'a' lease: 7 }");
  m.changes();
  // A checkpoint with an impossible time must not cause an overflow either.
  CHECK(m.apply("lease_checkpoint { checkpoints { ID: 7 remaining_TTL: 9223372036854775807 } checkpoints { ID: 99 remaining_TTL: 1 } }") ==
        "header { revision: 3 }");
  m.lessor->promote(std::chrono::seconds(1), m.clock.now());
  CHECK(m.lessor->time_to_live(7, m.clock.now())->ttl_seconds >= 100);
  m.changes();
  CHECK(m.apply("lease_revoke { ID: 7 }") == "header { revision: 4 }");
  const Rows changed = m.changes();
  REQUIRE(changed.size() == 3);
  CHECK(changed[0].starts_with("-lease "));
  CHECK(changed[1] == R"(4.0t key: "a")");
  CHECK(changed[2] == R"(4.1t key: "b")");
  CHECK(m.apply("lease_revoke { ID: 7 }") == "requested lease not found");
}

TEST_CASE("apply: the shortest lease of a member does not enter its state sum") {
  Machine quick, patient;
  patient.config.election_timeout = std::chrono::seconds(5);
  patient.open();
  server::ApplyState state = patient.state();
  const auto sum_of = [](const Machine& m) { return m.backend->buffer().state_sum(); };
  const std::uint64_t difference = sum_of(patient) - sum_of(quick);
  CHECK(quick.apply("lease_grant { ID: 7 TTL: 3 }") == "header { revision: 1 } ID: 7 TTL: 3");
  InternalRaftRequest request;
  request.mutable_lease_grant()->set_id(7);
  request.mutable_lease_grant()->set_ttl(3);
  REQUIRE(server::Applier(state).apply(request, 1, true).response);
  CHECK(patient.lessor->min_ttl_seconds() == 8);
  CHECK(sum_of(patient) - sum_of(quick) == difference);
}

TEST_CASE("apply: alarms, and what they refuse") {
  Machine m;
  CHECK(m.apply("alarm { action: ACTIVATE memberID: 3 alarm: NOSPACE }") == "header { revision: 1 } alarms { memberID: 3 alarm: NOSPACE }");
  CHECK(m.changes().size() == 1);
  CHECK(m.apply("alarm { }") == "header { revision: 1 } alarms { memberID: 3 alarm: NOSPACE }");
  CHECK(m.apply("put { key: 'a' }") == "etcdserver: mvcc: database space exceeded");
  CHECK(m.apply("txn { success { request_put { key: 'a' } } }") == "etcdserver: mvcc: database space exceeded");
  CHECK(m.apply("delete_range { key: 'a' }") == "header { revision: 1 }");
  CHECK(m.apply("alarm { action: ACTIVATE memberID: 3 alarm: CORRUPT }") == "header { revision: 1 } alarms { memberID: 3 alarm: CORRUPT }");
  CHECK(m.apply("delete_range { key: 'a' }") == "etcdserver: corrupt cluster");
  CHECK(m.apply("alarm { action: DEACTIVATE memberID: 3 alarm: CORRUPT }") == "header { revision: 1 } alarms { memberID: 3 alarm: CORRUPT }");
  m.apply("alarm { action: DEACTIVATE memberID: 3 alarm: NOSPACE }");
  CHECK(m.apply("put { key: 'a' }") == "header { revision: 2 }");
  CHECK(m.changes().size() == 2);
}

TEST_CASE("apply: the quota refuses behind the write, so that members with other quotas stay equal") {
  Machine m;
  m.quota = server::Quota(300);
  CHECK(m.apply("put { key: 'a' value: 'a value of some length, so that it does not fit in what is left' }") ==
        "etcdserver: mvcc: database space exceeded");
  CHECK(m.changes().size() == 1);
}

TEST_CASE("apply: the cluster's version and members' attributes") {
  Machine m;
  m.applied_state->membership.load_member({.id = 0xab, .peer_urls = {"http://peer:1"}, .is_learner = false, .name = {}, .client_urls = {}});
  CHECK(m.apply("cluster_version_set { ver: '3.7.0' }") == "nothing");
  CHECK(m.apply("cluster_member_attr_set { member_ID: 171 member_attributes { name: 'm1' client_urls: 'http://client:1' } }") == "nothing");
  CHECK(m.changes() == Rows{"cluster " + base::hex("clusterVersion") + "=3.7.0",
                            "members " + base::hex("ab") +
                                R"(={"id":171,"peerURLs":["http://peer:1"],"name":"m1","clientURLs":["http://client:1"]})"});
}

TEST_CASE("apply: a put keeps a lease that the database has lost") {
  server::ApplyFixture fixture;
  mvccpb::KeyValue row;
  REQUIRE(google::protobuf::TextFormat::ParseFromString("key: 'a' create_revision: 2 mod_revision: 2 version: 1 lease: 7", &row));
  fixture.backend->buffer().append_row(mvcc::RowKeyBytes({2, 0}, false), row.SerializeAsString());
  fixture.backend->buffer().set_applied(1, 1);
  fixture.commit();
  fixture.open();
  server::ApplyState state = fixture.state();
  InternalRaftRequest request;
  REQUIRE(google::protobuf::TextFormat::ParseFromString("put { key: 'a' value: 'v' ignore_lease: true }", &request));
  CHECK(server::Applier(state).apply(request, 2, true).response.has_value());
  CHECK(fixture.rows().back() == R"(3.0 key: "a" create_revision: 2 mod_revision: 3 version: 2 value: "v" lease: 7)");
}

TEST_CASE("apply: the last revision is followed by a refusal, and the store opens again") {
  server::ApplyFixture fixture;
  // A restore with --bump-revision leaves such a row without a key.
  fixture.backend->buffer().append_row(mvcc::RowKeyBytes({mvcc::kLastRevision - 1, 0}, false), "");
  fixture.backend->buffer().set_applied(1, 1);
  fixture.commit();
  fixture.open();
  {
    server::ApplyState state = fixture.state();
    server::Applier applier(state);
    const auto apply = [&](std::string_view text) {
      InternalRaftRequest request;
      REQUIRE(google::protobuf::TextFormat::ParseFromString(std::string(text), &request));
      const Applied applied = applier.apply(request, ++fixture.index, true);
      fixture.backend->buffer().set_applied(fixture.index, 1);
      return applied.response ? std::error_code() : applied.response.error().code;
    };
    CHECK(apply("put { key: 'a' }") == std::error_code());
    CHECK(fixture.store->revision() == mvcc::kLastRevision);
    CHECK(apply("put { key: 'b' }") == mvcc::Errc::kNoRevisionLeft);
    CHECK(apply("delete_range { key: 'a' }") == mvcc::Errc::kNoRevisionLeft);
    CHECK(apply("txn { success { request_put { key: 'b' } } }") == mvcc::Errc::kNoRevisionLeft);
    CHECK(apply("range { key: 'a' }") == std::error_code());
  }
  fixture.commit();
  fixture.open();
  CHECK(fixture.store->revision() == mvcc::kLastRevision);
}
