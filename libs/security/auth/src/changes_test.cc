#include <etcdpp/auth/logins.h>
#include <etcdpp/auth/questions.h>

#include "auth_testing.h"

namespace etcdpp::auth::testing {

TEST_CASE_FIXTURE(Users, "changes: a grant replaces only the first permission with its key") {
  grant("r", authpb::Permission::READ, "a");
  grant("r", authpb::Permission::READWRITE, "a", "b");
  grant("r", authpb::Permission::READ, "a", "b");
  CHECK(state->role("r")->keypermission_size() == 3);
  CHECK(may(Access::kWrite, "aa"));
}

TEST_CASE_FIXTURE(Users, "changes: an older State stays as it was, and shares what a change did not touch") {
  const auto before = state;
  grant("r", authpb::Permission::WRITE, "a");
  CHECK(may(Access::kWrite, "a"));
  CHECK(code_of(before->check(now("u"), Access::kWrite, "a")) == Errc::kPermissionDenied);
  CHECK(before->user("u") == state->user("u"));
}

TEST_CASE_FIXTURE(Users, "changes: a hash is decoded as Go does it, and stored unchecked") {
  const auto set_hash = [&](const char* text) {
    return apply([&](Request& r) {
      r.mutable_auth_user_change_password()->set_name("u");
      r.mutable_auth_user_change_password()->set_hashedpassword(text);
    });
  };
  for (const char* good : {"YQ==", "YR==", "Y\nQ=\r=\n"}) {
    CHECK(!set_hash(good));
    CHECK(state->user("u")->password() == "a");
  }
  for (const char* bad : {"YQ", "YQ=", "-_-_", "YQ==YQ==", "Y Q=", "===="})
    CHECK(set_hash(bad) == Errc::kNoPasswordUser);
}

TEST_CASE_FIXTURE(Users, "changes: the plain password of a very old entry is hashed") {
  const auto add = [&](const std::string& password) {
    return apply([&](Request& r) {
      r.mutable_auth_user_add()->set_name("old");
      r.mutable_auth_user_add()->set_password(password);
    });
  };
  CHECK(add(std::string(73, 'x')) == Errc::kNoPasswordUser);
  CHECK(!add("word"));
  CHECK(state->user("old")->password() == "hash of word");
}

TEST_CASE_FIXTURE(Users, "changes: options that an old row lacks stay absent, and a damaged row is no user") {
  StateLoader loader;
  CHECK(loader.add(Table::kUsers, "old", "\x0a\x03old"));
  CHECK(!loader.add(Table::kUsers, "damaged", "\x0a\x7f"));
  state = std::move(loader).finish();
  CHECK(state->user("damaged") == nullptr);
  grant_role("old", "root");
  CHECK(rows.at(0).value == "\x0a\x03old\x1a\x04root");
}

TEST_CASE_FIXTURE(Users, "changes: turning authentication on, and a repeated role, leave the revision as it is") {
  CHECK(state->revision() == 6);
  grant_role("u", "r");
  CHECK(rows.empty());
  must([](Request& r) { r.mutable_auth_disable(); });
  CHECK(state->revision() == 7);
}

TEST_CASE_FIXTURE(Users, "logins: a simple token names the index before its entry, and none is made without letters") {
  etcdserverpb::InternalAuthenticateRequest request;
  request.set_name("u");
  CHECK(log_in(*state, request, 19).value().empty());
  request.set_simple_token("abc");
  CHECK(log_in(*state, request, 19).value() == "abc.18");
  CHECK(code_of(log_in(State(), request, 19)) == Errc::kNotEnabled);
  request.set_name("nobody");
  CHECK(code_of(log_in(*state, request, 19)) == Errc::kAuthenticationFailed);
}

TEST_CASE_FIXTURE(Users, "questions: users see themselves and their roles, and root sees all") {
  add_role("root");
  CHECK(get_user(*state, "u", "u").value().roles(0) == "r");
  CHECK(get_role(*state, "u", "r"));
  CHECK(code_of(get_user(*state, "u", "root")) == Errc::kPermissionDenied);
  CHECK(code_of(get_role(*state, "u", "root")) == Errc::kPermissionDenied);
  CHECK(code_of(list_users(*state, "u")) == Errc::kPermissionDenied);
  CHECK(code_of(list_roles(*state, "")) == Errc::kUserEmpty);
  CHECK(list_users(*state, "root").value().users_size() == 2);
  CHECK(get_role(*state, "root", "root").value().perm(0).range_end() == std::string(1, '\0'));
}

}  // namespace etcdpp::auth::testing
