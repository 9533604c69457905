#include "auth_testing.h"

namespace etcdpp::auth::testing {

TEST_CASE_FIXTURE(Users, "checks: adjacent permissions cover a range together") {
  grant("r", authpb::Permission::READ, "c", "f");
  grant("r", authpb::Permission::READWRITE, "f", "m");
  grant("r", authpb::Permission::READ, "n", std::string(1, '\0'));
  CHECK(may(Access::kRead, "d", "m"));
  CHECK(may(Access::kRead, "x", std::string(1, '\0')));
  CHECK(!may(Access::kRead, "d", "o"));
  CHECK(!may(Access::kRead, "m"));
  CHECK(!may(Access::kRead, ""));
  CHECK(!may(Access::kWrite, "d", "m"));
}

TEST_CASE("checks: for a reversed range, the order in which permissions enter the tree decides") {
  const auto may_read_reversed = [](const char* lower_role, const char* upper_role) {
    Users users;
    users.add_role("s");
    users.grant_role("u", "s");
    users.grant(lower_role, authpb::Permission::READ, "c", "f");
    users.grant(upper_role, authpb::Permission::READ, "f", "m");
    return users.may(Access::kRead, "g", "a");
  };
  CHECK(!may_read_reversed("r", "s"));
  CHECK(may_read_reversed("s", "r"));
}

TEST_CASE_FIXTURE(Users, "checks: a permission of an unknown type is stored, and permits nothing") {
  grant("r", 3, "a");
  CHECK(state->role("r")->keypermission_size() == 1);
  CHECK(!may(Access::kRead, "a"));
  CHECK(!may(Access::kWrite, "a"));
}

TEST_CASE_FIXTURE(Users, "checks: with an old revision, root cannot put, but adds roles and revokes leases") {
  const auto verdict = [&](std::uint64_t revision, const auto& fill) {
    Request request;
    request.mutable_header()->set_username("root");
    request.mutable_header()->set_auth_revision(revision);
    fill(request);
    return code_of(check_entry(*state, request, [](std::int64_t, const auto& holds) { return holds("k"); }));
  };
  const auto put = [](Request& r) { r.mutable_put()->set_key("k"); };
  CHECK(verdict(0, put) == Errc::kUserEmpty);
  CHECK(verdict(1, put) == Errc::kOldRevision);
  CHECK(!verdict(1000, put));
  CHECK(!verdict(1, [](Request& r) { r.mutable_auth_role_add(); }));
  CHECK(!verdict(1, [](Request& r) { r.mutable_lease_revoke()->set_id(7); }));
}

TEST_CASE_FIXTURE(Users, "checks: a put needs the keys of the lease that it names, in either branch and at any depth") {
  grant("r", authpb::Permission::WRITE, "mine");
  const AllKeysOfLease leases = [](std::int64_t, const auto& holds) { return holds("theirs"); };
  etcdserverpb::TxnRequest txn;
  etcdserverpb::TxnRequest& inner = *txn.add_failure()->mutable_request_txn();
  CHECK(check(*state, Identity{}, txn, leases));
  etcdserverpb::PutRequest& put = *inner.add_failure()->mutable_request_put();
  put.set_key("mine");
  put.set_ignore_lease(true);
  CHECK(check(*state, now("u"), txn, leases));
  put.set_lease(7);
  CHECK(code_of(check(*state, now("u"), txn, leases)) == Errc::kPermissionDenied);
  CHECK(check(*state, now("u"), txn, {}));
  put.set_prev_kv(true);
  CHECK(code_of(check(*state, now("u"), txn, {})) == Errc::kPermissionDenied);
}

}  // namespace etcdpp::auth::testing
