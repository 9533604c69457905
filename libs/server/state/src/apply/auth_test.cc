#include <string>
#include <vector>

#include <etcdpp/auth/errc.h>
#include <etcdpp/auth/logins.h>
#include <etcdpp/credentials/passwords.h>
#include <etcdpp/state/apply/apply_testing.h>
#include <etcdpp/state/view_auth.h>

namespace etcdpp::server {
namespace {

/// Authentication is on, and ann may write the keys that begin with "a". The auth revision is 7.
struct WithUsers : ApplyFixture, auth::Logins {
  WithUsers() {
    for (const char* text :
         {"auth_user_add { name: 'root' }", "auth_user_grant_role { user: 'root' role: 'root' }",
          "auth_user_add { name: 'ann' }", "auth_role_add { name: 'r' }",
          "auth_role_grant_permission { name: 'r' perm { permType: WRITE key: 'a' range_end: 'b' } }",
          "auth_user_grant_role { user: 'ann' role: 'r' }", "auth_enable {}"})
      REQUIRE(!send("", text));
  }

  void begin(std::string_view user, std::string_view token) override {
    heard.push_back(std::string(user) + " has " + std::string(token));
  }
  void end_of_user(std::string_view user) override { heard.push_back("end of " + std::string(user)); }
  void end_all() override { heard.emplace_back("end of all"); }

  const auth::State& users() const { return applied_state->users.state(); }
  etcdserverpb::InternalRaftRequest entry(const std::string& user, const std::string& text) const {
    etcdserverpb::InternalRaftRequest request;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &request));
    request.mutable_header()->set_username(user);
    request.mutable_header()->set_auth_revision(users().revision());
    return request;
  }
  std::error_code send(const std::string& user, const std::string& text) {
    ApplyState parts = state();
    parts.logins = this;
    const Applied applied = Applier(parts).apply(entry(user, text), ++index, true);
    backend->buffer().set_applied(index, 1);
    return applied.response ? std::error_code() : applied.response.error().code;
  }
  bool is_long(const std::string& user, const std::string& text) {
    ApplyState parts = state();
    return Applier(parts).is_long(entry(user, text));
  }

  std::vector<std::string> heard;
};

}  // namespace

TEST_CASE_FIXTURE(WithUsers, "apply: users survive a restart, also with the longest name") {
  const std::string longest(32'768, 'n');
  CHECK(!send("root", "auth_role_add { name: '" + longest + "' }"));
  commit();
  open();
  CHECK(users().revision() == 8);
  CHECK(users().role(longest) != nullptr);
  CHECK(!send("ann", "put { key: 'a' }"));
  CHECK(send("ann", "put { key: 'b' }") == auth::Errc::kPermissionDenied);
  CHECK(store->revision() == 2);
}

TEST_CASE_FIXTURE(WithUsers, "apply: a View keeps the users of its entry") {
  const mvcc::ViewRef before = views->current();
  store->publish(index);
  CHECK(!auth_of(*before).enabled());
  CHECK(auth_of(*views->current()).enabled());
}

TEST_CASE_FIXTURE(WithUsers, "apply: the state sum counts changes of users, and no login") {
  const std::uint64_t before = backend->buffer().state_sum();
  CHECK(!send("", "authenticate { name: 'ann' simple_token: 'abc' }"));
  CHECK(send("ann", "auth_role_add { name: 's' }") == auth::Errc::kPermissionDenied);
  CHECK(backend->buffer().state_sum() == before);
  CHECK(!send("root", "auth_role_add { name: 's' }"));
  CHECK(backend->buffer().state_sum() != before);
}

TEST_CASE_FIXTURE(WithUsers, "apply: the owner of the tokens hears of logins, and of all that ends them") {
  CHECK(!send("", "authenticate { name: 'ann' simple_token: 'abc' }"));
  CHECK(!send("", "authenticate { name: 'ann' }"));
  CHECK(send("ann", "auth_user_delete { name: 'root' }"));
  for (const char* text : {"auth_user_change_password { name: 'root' }", "auth_user_delete { name: 'ann' }",
                           "auth_disable {}", "auth_disable {}"})
    CHECK(!send("root", text));
  CHECK(heard == std::vector<std::string>{"ann has abc.7", "end of root", "end of ann", "end of all"});
}

TEST_CASE_FIXTURE(WithUsers, "apply: a put onto a large lease is checked against all its keys, and is a long entry") {
  REQUIRE(!send("root", "lease_grant { ID: 7 TTL: 60 }"));
  REQUIRE(!send("root", "put { key: 'theirs' lease: 7 }"));
  for (int i = 0; i < 1'001; ++i) REQUIRE(!send("root", "put { key: 'a" + std::to_string(i) + "' lease: 7 }"));
  const std::string put = "put { key: 'a' lease: 7 }";
  CHECK(is_long("ann", put));
  CHECK(is_long("ann", "txn { failure { request_" + put + " } }"));
  CHECK(!is_long("root", put));
  CHECK(send("ann", put) == auth::Errc::kPermissionDenied);
  CHECK(send("ann", "lease_revoke { ID: 7 }") == auth::Errc::kPermissionDenied);
  REQUIRE(!send("root", "delete_range { key: 'theirs' }"));
  CHECK(!send("ann", put));
  CHECK(!send("ann", "lease_revoke { ID: 7 }"));
}

TEST_CASE("apply: all members give the plain password of a very old entry the same hash") {
  WithUsers one, other;
  for (WithUsers* member : {&one, &other})
    REQUIRE(!member->send("root", "auth_user_add { name: 'o' password: 'word' }"));
  CHECK(one.rows() == other.rows());
  CHECK(credentials::password_matches("word", one.users().user("o")->password()));
}

}  // namespace etcdpp::server
